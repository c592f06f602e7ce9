import { canonicalText } from '../util/canonical.ts'
import { readYaml } from '../yaml/read-yaml.ts'
import { flowYaml } from '../yaml/write-yaml.ts'
import { toJson } from '../yaml/yaml-node.ts'
import { applyEdits, type Edited, rootOf } from './inventory-edit.ts'

/**
 * Applies an edit. If the edit would also affect aliases of an anchored value, first expands all aliases in the file.
 */
export function despiteAliases(text: string, edit: (text: string) => Edited): Edited {
  const yaml = text.includes('*') ? readYaml('inventory', text) : undefined
  const aliases = yaml?.ok === true ? yaml.value.aliases : []
  const direct = edit(text)
  if (aliases.length === 0) return direct
  const expanded = edit(
    applyEdits(
      text,
      aliases.map((node) => ({ range: node.range, text: flowYaml(toJson(node)) })),
    ),
  )
  return direct.ok && expanded.ok && contentOf(direct.text) === contentOf(expanded.text) ? direct : expanded
}

function contentOf(text: string): string {
  const root = rootOf(text)
  return 'ok' in root ? '' : canonicalText(toJson(root))
}
