import { errorCodeOf } from '../../dsl/util/text.ts'
import { Misconfigured } from './platform.ts'

export type ChatVariables = Readonly<Record<string, string | undefined>>

/** Reads each setting with its reader function. Throws one `Misconfigured` with a line for each invalid setting. */
export function readAll<Settings extends object>(readers: {
  readonly [Name in keyof Settings]: () => Settings[Name]
}): Settings {
  const wrong: string[] = []
  const settings: Partial<Settings> = {}
  for (const name in readers)
    try {
      settings[name] = readers[name]()
    } catch (error) {
      if (!(error instanceof Misconfigured)) throw error
      wrong.push(error.message)
    }
  if (wrong.length > 0) throw new Misconfigured(wrong.join('\n'))
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- every setting was read, or this throws above
  return settings as Settings
}

/** Reads a text file in the encoding it was saved in. Throws Node's file system errors. */
export type ReadText = (path: string) => string

/**
 * Reads a secret from the variable `name`, or from the file specified by `NAME_FILE`. Returns undefined if neither is
 * set.
 */
export function secret(environment: ChatVariables, name: string, read: ReadText): string | undefined {
  const { [name]: own = '', [`${name}_FILE`]: file = '' } = environment
  if (own !== '' && file !== '')
    throw new Misconfigured(`${name} and ${name}_FILE are both set. Unset one of them.`)
  if (file === '') return own.trim() === '' ? undefined : own.trim()
  const text = readSecretFile(name, file, read).trim()
  if (text === '') throw new Misconfigured(`${name}_FILE points to an empty file: ${file}.`)
  return text
}

function readSecretFile(name: string, file: string, read: ReadText): string {
  try {
    return read(file)
  } catch (error) {
    throw new Misconfigured(`${name}_FILE points to ${file}, which cannot be read (${errorCodeOf(error)}).`)
  }
}

/** Parses a URL that is safe to send a token to: HTTPS, or HTTP on loopback. Returns undefined for any other. */
export function safeAddress(setting: string): URL | undefined {
  const url = URL.canParse(setting) ? new URL(setting) : undefined
  const loopback = url !== undefined && ['localhost', '127.0.0.1', '[::1]'].includes(url.hostname)
  return url?.protocol === 'https:' || (url?.protocol === 'http:' && loopback) ? url : undefined
}

/** Splits a setting on whitespace and commas, and removes duplicates. */
export const words = (setting = ''): readonly string[] => [
  ...new Set(setting.split(/[\s,]+/).filter((word) => word !== '')),
]
