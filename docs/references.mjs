// Generates the reference pages for the commands, the configuration files and the environment variables.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'

const page = (...blocks) => `${blocks.flat().join('\n\n')}\n`

const cell = (text) =>
  text
    .replaceAll('|', '\\|')
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/`[^`]*`|[*<]/g, (part) => (part.length === 1 ? `\\${part}` : part))

const table = (head, rows) =>
  [head, head.map(() => '---'), ...rows].map((row) => `| ${row.map(cell).join(' | ')} |`).join('\n')

/** `help` returns what `quorate help NAME` prints. */
export function commandsPage(commands, help) {
  const link = (name) => `[\`${name}\`](#${name.replaceAll(' ', '-')})`
  return page(
    '# Commands',
    'Generated from `quorate help`. Do not edit this page. For exit codes, see [Start, watch and control a run](../how-to/run.md).',
    table(
      ['command', 'purpose'],
      commands.map(({ name, summary }) => [link(name), summary]),
    ),
    commands.flatMap((command) => [`## ${command.name}`, `\`\`\`text\n${help(command)}\n\`\`\``]),
  )
}

/** Lists every key of a JSON Schema. An object that occurs in several places is listed once. */
export function schemaPage(title, introduction, schema) {
  const listed = new Map()
  const rows = []
  function addKeys(node, path) {
    for (const one of variantsOf(node)) {
      if (one.items) addKeys(one.items, `${path}[]`)
      if (one.additionalProperties) addKeys(one.additionalProperties, `${path}.NAME`)
      for (const [key, child] of Object.entries(one.properties ?? {}))
        addKey(path === '' ? key : `${path}.${key}`, child, one.required?.includes(key))
    }
  }
  function addKey(path, node, isRequired) {
    const keys = JSON.stringify(variantsOf(node).map(({ properties }) => properties))
    const first = keys.includes('{') ? listed.get(keys) : undefined
    const hasDefault = node.default !== undefined && !/^(\{\}|\[\]|"")$/.test(JSON.stringify(node.default))
    const [description, stated = ''] = descriptionOf(node).split(/ Default: (.*)\.$/)
    rows.push([
      `\`${path}\``,
      typeOf(node),
      hasDefault ? `\`${JSON.stringify(node.default)}\`` : isRequired ? 'required' : stated,
      `${description}${first ? ` Same keys as \`${first}\`.` : ''}`,
    ])
    if (first) return
    listed.set(keys, path)
    addKeys(node, path)
  }
  addKeys(schema, '')
  const sections = [...new Set(rows.map(([key]) => /\w+/.exec(key)[0]))].flatMap((name) => [
    `## ${name}`,
    table(
      ['key', 'type', 'default', 'description'],
      rows.filter(([key]) => /\w+/.exec(key)[0] === name),
    ),
  ])
  return page(
    `# ${title}`,
    `Generated from the JSON Schema. Do not edit this page. ${introduction}`,
    sections,
  )
}

const variantsOf = (node) => (node.anyOf ?? node.oneOf)?.flatMap(variantsOf) ?? [node]

const descriptionOf = (node) =>
  (node.description ?? variantsOf(node).find((one) => one.description)?.description ?? '').replace(
    /[^.]$/,
    '$&.',
  )

function typeOf(node) {
  const names = variantsOf(node).flatMap((one) => {
    const values = one.enum ?? (one.const === undefined ? undefined : [one.const])
    const types = [one.type ?? 'any'].flat()
    return values?.map((value) => `\`${value}\``) ?? types.map((type) => yamlNames[type] ?? type)
  })
  return [...new Set(names)].join(', ')
}

const yamlNames = { object: 'map', array: 'list' }

/** Throws unless settings.yaml describes exactly the QUORATE_ variables that the source code names. */
export function settingsPage(root) {
  const { introduction, internal, groups } = parse(readFileSync(join(root, 'docs/settings.yaml'), 'utf8'))
  const described = [...internal, ...Object.values(groups).flatMap(Object.keys)]
  const used = variablesInSource(root)
  const differing = [
    ...used.filter((name) => !described.includes(name)),
    ...described.filter((name) => !used.includes(name.replace(/_FILE$/, ''))),
  ]
  if (differing.length > 0) throw new Error(`docs/settings.yaml and the code differ: ${differing.join(', ')}`)
  return page(
    '# Settings',
    `Generated from \`docs/settings.yaml\`, which is checked against the code. Do not edit this page. ${introduction}`,
    Object.entries(groups).flatMap(([title, variables]) => [
      `## ${title}`,
      table(
        ['variable', 'description', 'default'],
        Object.entries(variables).map(([name, [description, usual]]) => [`\`${name}\``, description, usual]),
      ),
    ]),
  )
}

function variablesInSource(root) {
  const names = ['activities', 'audit', 'chatops', 'cli', 'client', 'console', 'dsl', 'lab', 'worker']
    .flatMap((top) => readdirSync(join(root, top), { recursive: true }).map((path) => join(root, top, path)))
    .filter((path) => /(?<!\.test)\.(ts|mjs)$/.test(path))
    .flatMap((path) => readFileSync(path, 'utf8').match(/\bQUORATE_[A-Z_]*[A-Z]\b/g) ?? [])
  return [...new Set(names)]
}
