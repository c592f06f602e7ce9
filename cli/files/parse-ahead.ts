import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads'
import type { ParsedAhead } from '../../dsl/yaml/read-yaml.ts'
import type { YamlNode } from '../../dsl/yaml/yaml-node.ts'

/** The build writes this file (`bundle.mjs`) from `parse-thread.ts`. */
const threadFile = join(import.meta.dirname, '..', 'parse-thread.js')

/** For fewer files, the start of a thread takes longer than it saves. */
const FEWEST = 8

/** The first file takes long to parse, because the parser is compiled then. So the thread gets this time for it. */
const FIRST_MS = 100

export interface ThreadData {
  readonly paths: readonly string[]
  /** Receives the text and the root of each valid file. */
  readonly port: MessagePort
  /** Becomes 1 after the first file. */
  readonly begun: Int32Array
}

/**
 * Runs `work` while a second thread parses these YAML files, which is a third of the time to check them. `work` parses
 * a file itself if the thread has not got to it, or has failed.
 */
export async function parseAhead<Result>(
  paths: readonly string[],
  work: () => Promise<Result>,
): Promise<Result> {
  if (paths.length < FEWEST || availableParallelism() < 2) return work()
  const { port1, port2 } = new MessageChannel()
  const begun = new Int32Array(new SharedArrayBuffer(4))
  const workerData: ThreadData = { paths: testsLast(paths), port: port2, begun }
  const thread = new Worker(threadFile, { workerData, transferList: [port2] }).on('error', () => undefined)
  const { takeParsedFrom } = await import('../../dsl/yaml/read-yaml.ts')
  takeParsedFrom(receivedAt(port1, begun))
  try {
    return await work()
  } finally {
    takeParsedFrom(undefined)
    await thread.terminate()
  }
}

/** Tests are checked after their runbooks. */
const testsLast = (paths: readonly string[]): readonly string[] =>
  paths.toSorted((a, b) => Number(a.includes('.test.')) - Number(b.includes('.test.')))

/** Finds results by their text, so a file that has changed since the thread read it is parsed again. */
function receivedAt(port: MessagePort, begun: Int32Array): ParsedAhead {
  const roots = new Map<string, YamlNode>()
  return (text) => {
    Atomics.wait(begun, 0, 0, FIRST_MS)
    Atomics.store(begun, 0, 1)
    while (!roots.has(text)) {
      const next: { readonly message: readonly [string, YamlNode] } | undefined = receiveMessageOnPort(port)
      if (next === undefined) return undefined
      roots.set(...next.message)
    }
    const root = roots.get(text)
    // The compiler remembers results by node, so two files with the same text must not share theirs.
    roots.delete(text)
    return root
  }
}
