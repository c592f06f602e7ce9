import { posix } from 'node:path'
import { ActionError } from '../../../common/failure.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { readOutput } from '../../access/host/ask.ts'
import { patroniConfigIn } from '../patroni/config-file.ts'
import { type FilePlace, missingFile, readHostFile } from './host-file.ts'

const mostFiles = 100

/** Prints the path itself unless it is a directory. Source: Patroni 4.1.4, `_load_config_path` in patroni/config.py. */
const listScript = String.raw`
[ -d "$1" ] || { printf '%s\0' "$1"; exit; }
ls -- "$1/." >/dev/null || exit 1
for file in "$1"/*.yml "$1"/*.yaml "$1"/.*.yml "$1"/.*.yaml; do [ ! -f "$file" ] || printf '%s\0' "$file"; done
`

/** Lists the files of a configuration in the order in which Patroni merges them. */
export async function listPatroniFiles(host: RemoteHost, path: string): Promise<string[]> {
  const files = (await readOutput(host, path, listScript, [path])).split('\0').filter(Boolean)
  if (files.length === 0 || files.length > mostFiles)
    throw new ActionError(
      `${path} on ${host.name} has ${files.length} YAML files. It must have 1 to ${mostFiles}.`,
    )
  return files.map((file) => posix.normalize(file)).toSorted()
}

/** Reads a server's configuration from a file or a directory. Throws `ActionError` if that is not possible. */
export async function readPatroniFiles(host: RemoteHost, place: string) {
  const files: { readonly path: string; readonly text: string }[] = []
  for (const path of await listPatroniFiles(host, place)) {
    const { text } = await readHostFile(host, { path, hasSecrets: true })
    if (text === undefined) throw new ActionError(missingFile(host.name, path))
    files.push({ path, text })
  }
  const config = patroniConfigIn(...files.map(({ text }) => text))
  if (!config) throw new ActionError(`${place} on ${host.name} is not valid YAML.`)
  return { files, config }
}

/** Finds the file that sets etcd's hosts. `merge` returns the configuration with another text for that file. */
export async function findHostsFile({ host, path }: FilePlace, context: ActionContext) {
  const { files, config } = await readPatroniFiles(context.host(host), path)
  const texts = files.map(({ text }) => text)
  return {
    path: files[config.hostsFile]?.path ?? path,
    merge: (text: string) => patroniConfigIn(...texts.with(config.hostsFile, text)),
  }
}
