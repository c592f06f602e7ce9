import { parseArgs } from 'node:util'
import { bareAddress, isAddress } from '../../dsl/util/address.ts'
import { defined } from '../../dsl/util/json.ts'

/** Reads the `ssh` arguments of an Ansible host. Source: ssh(1) and ssh_config(5). */

export interface JumpHost {
  readonly address: string
  readonly user?: string
  readonly port?: number
  readonly identity?: string
}

export interface SshArguments {
  /** In the order in which they are visited. */
  readonly jumps: readonly JumpHost[]
  readonly config?: string
  /** The names of the options that have no equivalent. */
  readonly others: readonly string[]
}

/** These only tune a connection, which Quorate does itself. */
const tuning = /^(?:-[CqvT]|Control\w+|ServerAlive\w+|ConnectTimeout|Compression|LogLevel)$/i

/** Returns undefined if the arguments might lead to the host in a way that an inventory cannot express. */
export function readSshArguments(text: string): SshArguments | undefined {
  const { options, positionals } = optionsIn(text)
  const valueOf = (pattern: RegExp) => options.find(({ name }) => pattern.test(name))
  const [routes, configs] = [/^(?:-J|ProxyJump|ProxyCommand)$/i, /^-F$/]
  if (positionals.length > 0 || valueOf(/^(?:-p|Port|HostName)$/i)) return undefined
  const { name = '', value = 'none' } = valueOf(routes) ?? {}
  const jumps =
    value === 'none' ? [] : /Command/i.test(name) ? [proxiedBy(value)] : value.split(',').map(jumpHost)
  if (jumps.length > 8 || !jumps.every((jump) => jump !== undefined)) return undefined
  const others = options
    .map((option) => option.name)
    .filter((one) => ![routes, configs, tuning].some((known) => known.test(one)))
  return { jumps, others, ...defined({ config: valueOf(configs)?.value }) }
}

const withValue = Object.fromEntries(
  Array.from('BbcDEeFIiJLlmOoPpQRSWw', (letter) => [letter, { type: 'string', short: letter } as const]),
)

/** Ansible splits the arguments like a shell, without expanding them. Source: `_split_ssh_args`, which uses shlex. */
const shellWords = (text: string): string[] =>
  (text.match(/(?:[^\s"'\\]|\\.|"(?:[^"\\]|\\.)*"|'[^']*')+/gs) ?? []).map((word) =>
    word.replace(
      /\\(.)|"((?:[^"\\]|\\.)*)"|'([^']*)'/gs,
      (_, escaped?: string, double?: string, single?: string) =>
        escaped ?? single ?? double?.replace(/\\(["\\])/g, '$1') ?? '',
    ),
  )

/** Names `-o Name=value` by its keyword, and any other option by its flag. */
function optionsIn(text: string) {
  const args = shellWords(text)
  const { tokens, positionals } = parseArgs({ args, options: withValue, strict: false, tokens: true })
  const options = tokens.flatMap((token) => {
    if (token.kind !== 'option') return []
    const [, keyword, value] =
      (token.name === 'o' && /^(\w+)(?:\s*=\s*|\s+)(.*)$/s.exec(token.value ?? '')) || []
    return [{ name: keyword ?? token.rawName, value: value ?? token.value ?? '' }]
  })
  return { options, positionals }
}

function jumpHost(text: string): JumpHost | undefined {
  const [, user, address = '', port] =
    /^(?:ssh:\/\/)?(?:([\w.@-]+)@)?(\[[^\]]+\]|[^:@]+)(?::(\d+))?$/.exec(text) ?? []
  if (!isAddress(address) || (port !== undefined && portIn(port) === undefined)) return undefined
  return { address: bareAddress(address), ...defined({ user, port: portIn(port) }) }
}

/** Recognizes `ssh -W %h:%p HOST`, which is the older way to write ProxyJump. */
function proxiedBy(command: string): JumpHost | undefined {
  const { options, positionals } = optionsIn(command)
  const valueOf = (flag: string) => options.find(({ name }) => name === flag)?.value
  const [program, destination = '', ...rest] = positionals
  const isPlain = options.every(({ name }) => /^-[Wpli]$/.test(name) || tuning.test(name))
  if (program !== 'ssh' || rest.length > 0 || !isPlain || !/^\[?%h\]?:%p$/.test(valueOf('-W') ?? ''))
    return undefined
  const [jump, port] = [jumpHost(destination), valueOf('-p')]
  if (port !== undefined && portIn(port) === undefined) return undefined
  return jump && { ...jump, ...defined({ user: valueOf('-l'), port: portIn(port), identity: valueOf('-i') }) }
}

export function portIn(value: unknown): number | undefined {
  const port = typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value
  return typeof port === 'number' && Number.isInteger(port) && port >= 1 && port <= 65_535 ? port : undefined
}
