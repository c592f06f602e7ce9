import { etcd, kubernetes } from './etcd/plugin.ts'

/** The list of plugins. The first system in it is the kind of a cluster that specifies none. */
export const declarations = [etcd, kubernetes] as const

/** A part of each plugin that is loaded separately. The compiler keeps it in step with the list. */
export type ByPlugin<Part> = Readonly<Record<(typeof declarations)[number]['name'], Part>>
