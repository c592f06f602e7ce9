import { etcdSection } from '../etcd/section.ts'
import type { ByPlugin } from '../plugins.ts'

const byPlugin = { etcd: etcdSection, kubernetes: undefined } satisfies ByPlugin<unknown>

export const sections = Object.values(byPlugin).filter((section) => section !== undefined)
