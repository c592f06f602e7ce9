import type { Link } from './link.ts'

/** A benchmark scenario. */
export interface Setting {
  readonly title: string
  /** The size of the database, in multiples of 309 MB. */
  readonly times: number
  readonly link: Link
}

export const settings = {
  plain: { title: '', times: 1, link: 'near' },
  large: { title: 'ten times the data', times: 10, link: 'near' },
  far: { title: '50 ms away', times: 1, link: 'far' },
  bastion: { title: 'through a bastion', times: 1, link: 'bastion' },
} as const satisfies Readonly<Record<string, Setting>>
