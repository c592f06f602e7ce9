import type { Found } from '../settings/settings-text.ts'
import { attemptSettings } from '../config/config-file.ts'

/** A text on a host that may hold settings of etcd. */
export interface ConfigText {
  readonly format: 'environment' | 'unit' | 'script' | 'yaml' | 'manifest'
  readonly path: string
  readonly text: string
}

export type FoundSettings = ReadonlyMap<string, Found>

/** Settings that differ from member to member. Runbooks change them, so the inventory names the file that has them. */
const ofMember = [
  'name',
  'data-dir',
  'advertise-client-urls',
  'initial-advertise-peer-urls',
  'listen-client-urls',
  'listen-peer-urls',
  'initial-cluster',
  'config-file',
]

/** Returns the text that sets most of what belongs to one member. A file of variables wins over an equal unit. */
export function mainText(texts: readonly ConfigText[]): ConfigText | undefined {
  const rated = texts.map((text) => {
    const settings = attemptSettings(text.format, text.text)
    const set = ofMember.filter((flag) => settings?.get(flag)?.open === false)
    return { text, count: set.length }
  })
  const most = Math.max(...rated.map(({ count }) => count))
  return rated.findLast(({ count }) => count === most)?.text
}
