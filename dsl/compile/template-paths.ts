import { readYaml } from '../yaml/read-yaml.ts'
import { entriesOf, itemsOf, type YamlNode } from '../yaml/yaml-node.ts'

/** Finds the template files that a runbook names, so that they can be read before it is compiled. */

/** Returns the path if a value consists of `${{ template('PATH') }}`. */
export const templatePathIn = (value: string): string | undefined =>
  /^\s*\$\{\{\s*template\(\s*(['"])([^'"\n]*)\1\s*\)\s*\}\}\s*$/.exec(value)?.[2]

/** Returns the paths in a runbook's text, without duplicates. A file that is not valid YAML has none. */
export function templatePathsOf(file: string, text: string): readonly string[] {
  const yaml = text.includes('template(') ? readYaml(file, text) : undefined
  return yaml?.ok === true ? [...new Set(pathsIn(yaml.value.root))] : []
}

function pathsIn(node: YamlNode): readonly string[] {
  if (node.kind === 'scalar') return [templatePathIn(String(node.value)) ?? []].flat()
  return [...itemsOf(node), ...entriesOf(node).map(({ value }) => value)].flatMap(pathsIn)
}
