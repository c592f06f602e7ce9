// The thread of `parse-ahead.ts`: parses files one after another, and sends each valid one.
import { workerData } from 'node:worker_threads'
import { readTextSync } from '../../activities/common/text-file.ts'
import { readYaml } from '../../dsl/yaml/read-yaml.ts'
import type { ThreadData } from './parse-ahead.ts'

const { paths, port, begun }: ThreadData = workerData
for (const path of paths) {
  const text = readTextSync(path)
  const yaml = readYaml(path, text)
  if (yaml.ok) port.postMessage([text, yaml.value.root])
  Atomics.store(begun, 0, 1)
  Atomics.notify(begun, 0)
}
