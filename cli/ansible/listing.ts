import { parseDocument, type ScalarTag } from 'yaml'
import { z } from 'zod'
import { isRecord } from '../../dsl/util/json.ts'
import { UsageError } from '../command.ts'

/**
 * Reads the output of `ansible-inventory --list`. Source: `json_inventory` and `yaml_inventory` in ansible-core 2.19,
 * lib/ansible/cli/inventory.py. The input can hold passwords, so no error quotes it.
 */

export type AnsibleVariables = Readonly<Record<string, unknown>>

/** The key that wraps the text of a number such as `1.0`, which JavaScript cannot tell from `1`. */
export const wholeDecimal = '__whole_decimal'

export interface ListedGroup {
  readonly hosts: readonly string[]
  readonly children: readonly string[]
  /** Only `--export` fills these. Without it, each host has the variables of its groups. */
  readonly vars: AnsibleVariables
}

export interface AnsibleListing {
  readonly hosts: ReadonlyMap<string, AnsibleVariables>
  readonly groups: ReadonlyMap<string, ListedGroup>
}

export const listingLimits = {
  jsonBytes: 64 * 2 ** 20,
  yamlBytes: 8 * 2 ** 20,
  hosts: 20_000,
  groups: 5000,
  depth: 32,
}

const notAListing = (why: string): UsageError =>
  new UsageError(
    `The input is not the output of \`ansible-inventory --list\`: ${why}. Run \`ansible-inventory -i INVENTORY --list | quorate inventory import\`, without 2>&1. Nothing was written.`,
  )

export const tooMuch = (what: string, advice = 'Import a part, with the --limit of ansible-inventory.') =>
  new UsageError(`${what}. ${advice} Nothing was written.`)

/** Throws `UsageError`. */
export function readListing(text: string): AnsibleListing {
  if (text.trim() === '') throw notAListing('it is empty')
  if (/[\0\uFFFD]/.test(text)) throw notAListing('it is neither UTF-8 nor UTF-16 with a byte-order mark')
  const listing = text.trimStart().startsWith('{') ? fromJson(text) : fromYaml(text)
  for (const part of ['hosts', 'groups'] as const)
    if (listing[part].size > listingLimits[part])
      throw tooMuch(`The input has ${listing[part].size} ${part}; the limit is ${listingLimits[part]}`)
  return listing
}

function shaped<Shape>(schema: z.ZodType<Shape>, value: unknown): Shape {
  const { success, data } = schema.safeParse(value)
  if (success) return data
  throw notAListing('it does not have the expected groups and hosts')
}

const variables = z.custom<AnsibleVariables>(isRecord)
/** A name that Ansible got from an untrusted source is wrapped like such a value. */
const name = z.union([
  z.string(),
  z.object({ __ansible_unsafe: z.string() }).transform((wrapped) => wrapped['__ansible_unsafe']),
])
const jsonGroup = z.strictObject({
  hosts: z.array(name).default([]),
  children: z.array(name).default([]),
  vars: variables.default({}),
})
const jsonListing = z
  .object({ _meta: z.object({ hostvars: z.record(z.string(), variables) }), all: jsonGroup })
  .catchall(jsonGroup)

function fromJson(text: string): AnsibleListing {
  const { _meta: meta, ...groups } = shaped(jsonListing, parsedJson(text))
  // A host without variables is listed only in its groups.
  const listed = Object.values(groups).flatMap(({ hosts }) => hosts.map((host) => [host, {}] as const))
  return {
    hosts: new Map([...listed, ...Object.entries(meta.hostvars)]),
    groups: new Map(Object.entries(groups)),
  }
}

function parsedJson(text: string): unknown {
  try {
    const wrap = (token: string) => (token.startsWith('"') ? token : `{"${wholeDecimal}":"${token}"}`)
    return JSON.parse(text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?(?<!\d)\d+\.0(?![\de])/g, wrap))
  } catch {
    throw notAListing('its JSON is invalid or incomplete')
  }
}

const plain = (type: string, test: RegExp, resolve: (text: string) => unknown): ScalarTag => ({
  tag: `tag:yaml.org,2002:${type}`,
  default: true,
  test,
  resolve,
})

/**
 * The scalars that PyYAML writes, and Ansible's tags in their JSON form. PyYAML leaves strings such as `y`, `089` and
 * `1e3` unquoted, which the standard schemas would convert. Source: PyYAML, lib/yaml/resolver.py.
 */
const ansibleTags: ScalarTag[] = [
  plain('null', /^(?:~|[Nn]ull|NULL)?$/, () => null),
  plain('bool', /^(?:[Tt]rue|TRUE|[Yy]es|YES|[Oo]n|ON)$/, () => true),
  plain('bool', /^(?:[Ff]alse|FALSE|[Nn]o|NO|[Oo]ff|OFF)$/, () => false),
  plain('float', /^-?\d+\.0$/, (text) => ({ [wholeDecimal]: text })),
  plain('float', /^-?(?:0|[1-9]\d*|\d+\.\d+(?:e[-+]\d+)?|\.inf|\.nan)$/, Number),
  { tag: '!vault', resolve: () => ({ __ansible_vault: '' }) },
  { tag: '!unsafe', resolve: (text) => ({ __ansible_unsafe: text }) },
]

const yamlGroup = z.strictObject({
  hosts: z.record(z.string(), variables).default({}),
  children: z.record(z.string(), z.unknown()).default({}),
  vars: variables.default({}),
})

function fromYaml(text: string): AnsibleListing {
  const hosts = new Map<string, AnsibleVariables>()
  const groups = new Map<string, ListedGroup>()
  // A host or group that occurs several times has its content in one place, and `{}` in the others.
  const visit = (group: string, content: unknown, depth: number): void => {
    if (depth > listingLimits.depth) throw tooDeeplyNested()
    const found = shaped(yamlGroup, content)
    const [names, children] = [Object.keys(found.hosts), Object.keys(found.children)]
    if (groups.has(group) || names.length + children.length + Object.keys(found.vars).length === 0) return
    groups.set(group, { hosts: names, children, vars: found.vars })
    for (const [host, vars] of Object.entries(found.hosts)) hosts.set(host, { ...hosts.get(host), ...vars })
    for (const [child, inner] of Object.entries(found.children)) visit(child, inner, depth + 1)
  }
  visit('all', shaped(z.strictObject({ all: z.unknown() }), parsedYaml(text)).all, 0)
  return { hosts, groups }
}

export const tooDeeplyNested = (): UsageError =>
  notAListing(`its groups are nested more than ${listingLimits.depth} deep`)

function parsedYaml(text: string): unknown {
  if (Buffer.byteLength(text) > listingLimits.yamlBytes)
    throw tooMuch('The YAML is larger than the limit of 8 MiB', 'Run ansible-inventory without --yaml.')
  if (!/^all:/m.test(text)) throw notAListing('it has no group "all"')
  // Checking that keys are unique takes quadratic time.
  const options = { schema: 'failsafe', uniqueKeys: false, prettyErrors: false }
  const document = parseDocument(text, { ...options, customTags: ansibleTags })
  const [problem] = [...document.errors, ...document.warnings]
  if (problem)
    throw notAListing(`its YAML is invalid in line ${text.slice(0, problem.pos[0]).split('\n').length}`)
  try {
    // Hosts share their groups' lists and maps through aliases. `carriedValue` limits what it expands.
    return document.toJS({ maxAliasCount: -1 })
  } catch {
    throw notAListing('its YAML has an invalid alias')
  }
}
