import { execFile } from 'node:child_process'
import { InputError } from '../../common/failure.ts'

/** What OpenSSH's configuration says about one host. Keys are in lower case, as `ssh -G` prints them. */
export interface SshConfig {
  values(key: string): readonly string[]
  /** The keys that differ from the defaults of `ssh`. */
  readonly changed: readonly string[]
  /** The complaint of `ssh`, if it cannot read the configuration. */
  readonly problem?: string
}

/** The words for `ssh` that decide which settings hold. */
export interface SshDestination {
  readonly name: string
  readonly config?: string | undefined
  readonly user?: string | undefined
  readonly port?: number | undefined
}

/**
 * Asks `ssh -G`, which prints the settings without connecting. There are none on a machine without `ssh`. Throws
 * `InputError` if the file `config` cannot be used. Source: ssh(1), ssh_config(5).
 */
export async function readSshConfig({ name, config, user, port }: SshDestination): Promise<SshConfig> {
  const words = [...(user === undefined ? [] : ['-l', user]), ...(port ? ['-p', `${port}`] : []), '--', name]
  const [own, bare] = await Promise.all([
    printed([...(config === undefined ? [] : ['-F', config]), ...words]),
    printed(['-F', '/dev/null', ...words]),
  ])
  if (own.problem === undefined) return sshConfigIn(own.text, bare.text)
  if (config !== undefined) throw new InputError(`ssh cannot use ${config}: ${own.problem}`)
  return { ...sshConfigIn('', ''), problem: own.problem }
}

function printed(words: readonly string[]): Promise<{ readonly text: string; readonly problem?: string }> {
  return new Promise((resolve) => {
    execFile('ssh', ['-G', ...words], { timeout: 30_000 }, (error, text, stderr) => {
      if (error === null || error.code === 'ENOENT') return resolve({ text })
      const first = stderr.split(/\r?\n/).find((line) => line !== '' && !line.startsWith('Pseudo-terminal'))
      resolve({ text: '', problem: (first ?? 'it did not answer').slice(0, 300) })
    }).stdin?.end()
  })
}

/** `bare` is the output without any configuration. Pure. */
export function sshConfigIn(text: string, bare: string): SshConfig {
  const lines = text.split('\n').filter((line) => line !== '')
  const usual = new Set(bare.split('\n'))
  const keyOf = (line: string): string => line.replace(/ .*/, '').toLowerCase()
  const changed = lines.filter((line) => !usual.has(line) && !ofDistributions.test(line)).map(keyOf)
  return {
    values: (key) => lines.filter((line) => keyOf(line) === key).map((line) => line.slice(key.length + 1)),
    changed: [...new Set(changed)],
  }
}

/**
 * Debian and Red Hat set these for every host, and `updatehostkeys false` follows from another known_hosts file. If a
 * login needs Kerberos, ssh2 fails, and discovery tries `ssh`.
 */
const ofDistributions =
  /^(?:hashknownhosts yes|updatehostkeys false|gssapiauthentication yes|forwardx11trusted yes|sendenv (?:LANG|LANGUAGE|LC_\S+|XMODIFIERS|COLORTERM|NO_COLOR))$/

const set = (words: string): ReadonlySet<string> => new Set(words.trim().split(/\s+/))

/** The inventory has keys for them. */
const carried = set('host hostname user port identityfile userknownhostsfile proxyjump')

/** They concern a person's session, or Quorate has its own rule. Neither transport follows them. */
const neverUsed = set(`
  batchmode clearallforwardings connecttimeout controlmaster controlpath controlpersist dynamicforward
  enableescapecommandline escapechar exitonforwardfailure forwardagent forwardx11 forwardx11timeout forwardx11trusted
  gatewayports kbdinteractiveauthentication localforward loglevel numberofpasswordprompts obscurekeystroketiming
  passwordauthentication remotecommand remoteforward requesttty sendenv serveralivecountmax serveraliveinterval
  sessiontype setenv stdinnull stricthostkeychecking tunnel tunneldevice visualhostkey xauthlocation`)

/** A login with ssh2 works without them. */
const dispensable = set(`
  addkeystoagent addressfamily checkhostip compression connectionattempts fingerprinthash gssapidelegatecredentials
  identitiesonly ipqos preferredauthentications tcpkeepalive updatehostkeys usekeychain`)

/** Returns the settings that only `ssh` itself can follow. Those that Quorate does not know are among them. */
export function settingsForOpenSsh({ changed, values }: SshConfig): readonly string[] {
  const isSeveral = (key: string): boolean =>
    (key === 'userknownhostsfile' && values(key).join(' ').includes(' ')) ||
    (key === 'proxyjump' && /,|:\/\//.test(values(key).join()))
  return changed.filter(
    (key) => isSeveral(key) || ![carried, neverUsed, dispensable].some((keys) => keys.has(key)),
  )
}

/** Returns the settings that a transport does not follow. */
export function unusedSettings(config: SshConfig, transport: 'ssh2' | 'openssh'): readonly string[] {
  const more = transport === 'ssh2' ? [...dispensable, ...settingsForOpenSsh(config)] : []
  const isKept = (key: string): boolean => key === 'stricthostkeychecking' && config.values(key)[0] === 'true'
  return config.changed.filter((key) => (neverUsed.has(key) && !isKept(key)) || more.includes(key))
}
