// The thread of `parse-ahead.ts`: parses files one after another, and sends each valid one.
import { type MessagePort, workerData } from 'node:worker_threads'
import { readTextSync } from '../../activities/common/text-file.ts'
import { readYaml } from '../../dsl/yaml/read-yaml.ts'

const { paths, port }: { readonly paths: readonly string[]; readonly port: MessagePort } = workerData
for (const path of paths) {
  const text = readTextSync(path)
  const yaml = readYaml(path, text)
  if (yaml.ok) port.postMessage([text, yaml.value.root])
}
