import { attemptSettings } from '../../config/files/config-file.ts'

/** A file on a host that may contain etcd configuration. */
export interface ConfigText {
  readonly format: 'environment' | 'unit' | 'script' | 'yaml' | 'manifest'
  readonly path: string
  readonly text: string
}

/** Per-member settings. Runbooks change these, so the inventory must point to the file that contains them. */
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

/** Returns the file that sets the most per-member settings. In a tie, an environment file wins over a unit. */
export function mainText(texts: readonly ConfigText[]): ConfigText | undefined {
  const counts = texts.map(({ format, text }) => {
    const settings = attemptSettings(format, text)
    return ofMember.filter((flag) => settings?.get(flag)?.open === false).length
  })
  return texts[counts.lastIndexOf(Math.max(...counts))]
}
