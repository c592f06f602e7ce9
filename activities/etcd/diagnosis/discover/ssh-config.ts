import { execFile } from 'node:child_process'
import { InputError } from '../../../common/failure.ts'

/** The effective OpenSSH configuration for one host. Keys are lowercase, as `ssh -G` prints them. */
export interface SshConfig {
  values(key: string): readonly string[]
  /** The keys that differ from the defaults of `ssh`. */
  readonly changed: readonly string[]
  /** The error from `ssh`, if it could not read the configuration. */
  readonly problem?: string
}

/** The `ssh` arguments that determine which settings apply. */
export interface SshDestination {
  readonly name: string
  readonly config?: string | undefined
  readonly user?: string | undefined
  readonly port?: number | undefined
}

/**
 * Reads the settings with `ssh -G`, which prints them without connecting. They are empty if `ssh` is not installed.
 * Throws `InputError` if the `config` file cannot be used. Source: ssh(1), ssh_config(5).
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
      resolve({ text: '', problem: (first ?? 'it did not respond').slice(0, 300) })
    }).stdin?.end()
  })
}

/** Parses the output of `ssh -G`. `bare` is the output with no configuration file, used to detect changed keys. */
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
 * Settings to ignore: Debian and Red Hat set these for every host, and `updatehostkeys false` is implied by a custom
 * known_hosts file. If a login needs Kerberos, ssh2 fails and discovery falls back to `ssh`.
 */
const ofDistributions =
  /^(?:hashknownhosts yes|updatehostkeys false|gssapiauthentication yes|forwardx11trusted yes|sendenv (?:LANG|LANGUAGE|LC_\S+|XMODIFIERS|COLORTERM|NO_COLOR))$/

const set = (words: string): ReadonlySet<string> => new Set(words.trim().split(/\s+/))

/** Settings that have an equivalent in the inventory. */
const carried = set('host hostname user port identityfile userknownhostsfile proxyjump')

/** Settings that both transports ignore, because they are for interactive sessions or Quorate sets its own value. */
const neverUsed = set(`
  batchmode clearallforwardings connecttimeout controlmaster controlpath controlpersist dynamicforward
  enableescapecommandline escapechar exitonforwardfailure forwardagent forwardx11 forwardx11timeout forwardx11trusted
  gatewayports kbdinteractiveauthentication localforward loglevel numberofpasswordprompts obscurekeystroketiming
  passwordauthentication remotecommand remoteforward requesttty sendenv serveralivecountmax serveraliveinterval
  sessiontype setenv stdinnull stricthostkeychecking tunnel tunneldevice visualhostkey xauthlocation`)

/** Settings that an ssh2 login does not need. */
const dispensable = set(`
  addkeystoagent addressfamily checkhostip compression connectionattempts fingerprinthash gssapidelegatecredentials
  identitiesonly ipqos preferredauthentications tcpkeepalive updatehostkeys usekeychain`)

/** Returns the settings that only `ssh` itself supports, including any that Quorate does not recognise. */
export function settingsForOpenSsh({ changed, values }: SshConfig): readonly string[] {
  const isSeveral = (key: string): boolean =>
    (key === 'userknownhostsfile' && values(key).join(' ').includes(' ')) ||
    (key === 'proxyjump' && /,|:\/\//.test(values(key).join()))
  return changed.filter(
    (key) => isSeveral(key) || ![carried, neverUsed, dispensable].some((keys) => keys.has(key)),
  )
}

/** Returns the settings that a transport ignores. */
export function unusedSettings(config: SshConfig, transport: 'ssh2' | 'openssh'): readonly string[] {
  const more = transport === 'ssh2' ? [...dispensable, ...settingsForOpenSsh(config)] : []
  const isKept = (key: string): boolean => key === 'stricthostkeychecking' && config.values(key)[0] === 'true'
  return config.changed.filter((key) => (neverUsed.has(key) && !isKept(key)) || more.includes(key))
}
