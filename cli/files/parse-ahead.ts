import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads'
import type { ParsedAhead } from '../../dsl/yaml/read-yaml.ts'
import type { YamlNode } from '../../dsl/yaml/yaml-node.ts'

/** The build writes this file (`bundle.mjs`) from `parse-thread.ts`. */
const threadFile = join(import.meta.dirname, '..', 'parse-thread.js')

/** For fewer files, the start of a thread takes longer than it saves. */
const FEWEST = 8

/**
 * Runs `work` while a second thread parses these YAML files, which is a third of the time to check them. `work` never
 * waits for the thread: it parses a file itself if the thread has not got to it, or has failed.
 */
export async function parseAhead<Result>(
  paths: readonly string[],
  work: () => Promise<Result>,
): Promise<Result> {
  if (paths.length < FEWEST || availableParallelism() < 2) return work()
  const { port1, port2 } = new MessageChannel()
  const workerData = { paths: testsLast(paths), port: port2 }
  const thread = new Worker(threadFile, { workerData, transferList: [port2] }).on('error', () => undefined)
  const { takeParsedFrom } = await import('../../dsl/yaml/read-yaml.ts')
  takeParsedFrom(receivedAt(port1))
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
function receivedAt(port: MessagePort): ParsedAhead {
  const roots = new Map<string, YamlNode>()
  return (text) => {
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
