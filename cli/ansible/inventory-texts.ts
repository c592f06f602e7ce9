import { Document, isScalar, visit } from 'yaml'
import type { Values } from '../../dsl/util/json.ts'
import { maxYamlBytes } from '../../dsl/yaml/fit-to-parse.ts'
import type { ImportedInventory } from './convert.ts'

const header = 'inventory: 1\n'

/** Serializes an inventory as the texts of as few files as the size limit allows. */
export function inventoryTexts({ defaults, groups, hosts }: ImportedInventory): readonly string[] {
  const files: string[] = []
  let [text, bytes, open] = [header, header.length, '']
  for (const [section, entries] of Object.entries({ defaults, groups, hosts }))
    for (const [name, value] of Object.entries(entries)) {
      const entry = entryText(section, { [name]: value })
      const size = Buffer.byteLength(entry) + (open === section ? 0 : section.length + 2)
      // The spare bytes are for the edits that runs and users make.
      if (bytes + size > maxYamlBytes - 16_384 && section !== 'defaults') {
        files.push(text)
        ;[text, bytes, open] = [header, header.length, '']
      }
      text += open === section ? entry : `${section}:\n${entry}`
      ;[bytes, open] = [bytes + size, section]
    }
  return [...files, text]
}

/** Returns the indented lines of one entry. Lists of scalars take one line. */
function entryText(section: string, entry: Values): string {
  const document = new Document({ [section]: entry }, { aliasDuplicateObjects: false })
  visit(document, {
    // Unquoted, this key would merge maps.
    Scalar(_, scalar) {
      if (scalar.value === '<<') scalar.type = 'QUOTE_DOUBLE'
    },
    Seq(_, list) {
      list.flow = list.items.every(isScalar)
    },
  })
  const options = { lineWidth: 0, flowCollectionPadding: false, blockQuote: false, doubleQuotedAsJSON: true }
  return document.toString(options).slice(`${section}:\n`.length)
}
