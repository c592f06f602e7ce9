import type { ByPlugin } from '../dsl/plugins.ts'
import { etcdReader } from './etcd/reader.ts'
import type { RunReader } from './record/reader.ts'

const byPlugin: ByPlugin<RunReader> = { etcd: etcdReader, kubernetes: {} }

export const readers = Object.values(byPlugin)
