import type { z } from 'zod'
import { addressHint } from '../util/address.ts'
import type { ProblemDetails } from '../yaml/source.ts'
import type { Path } from '../yaml/yaml-node.ts'
import type { ActionNeed } from '../program/action-spec.ts'

/** A plugin's section of the inventory. `Parsed` becomes part of every `Cluster`. */
export interface InventorySection<Shared extends z.ZodRawShape, Own extends z.ZodRawShape, Parsed> {
  /** The keys under `defaults` and each host, and those under each cluster. */
  readonly keys: { readonly shared: Shared; readonly cluster: Own }
  /** Reports what the schema cannot. It is called after the engine's checks. */
  check(source: SectionSource<Shared, Own>, report: SectionReport): void
  /** Fills in the defaults. `resolve` makes a path on the worker's machine absolute. */
  read(
    source: SectionSource<Shared, Own>,
    cluster: Written<Own> & ListedHosts,
    resolve: (path: string) => string,
  ): Parsed
  /** By host. */
  endpoints(cluster: Parsed): Readonly<Record<string, MemberEndpoint>>
  access(cluster: Parsed): ClusterAccess
}

/** Empty for a cluster that Quorate fully controls. */
export interface ClusterAccess {
  /** For each need that cannot be met: the reason and the alternative, in full sentences. */
  readonly lacks?: Readonly<Partial<Record<ActionNeed, string>>>
  /** The host that stores files and runs binaries in place of the members' hosts. */
  readonly workHost?: string
}

type Written<Keys extends z.ZodRawShape> = z.output<z.ZodObject<Keys>>
type Login = { readonly ssh?: { readonly transport?: string | undefined } | undefined }
type WorkDir = { readonly workDir?: string | undefined }

interface ListedHosts extends Readonly<Record<'spares' | 'leftOut', readonly string[]>> {
  readonly kind?: string | undefined
  readonly members: Readonly<Record<string, string>>
  readonly backup?: { readonly recipients: readonly string[] } | undefined
}

/** The part of an inventory file that a section can read. */
export interface SectionSource<Shared extends z.ZodRawShape, Own extends z.ZodRawShape> {
  readonly defaults: Written<Shared> & WorkDir & Login
  readonly hosts: Readonly<Record<string, Written<Shared> & WorkDir & Login & { readonly address: string }>>
  readonly clusters: Readonly<Record<string, Written<Own> & ListedHosts>>
}

export interface SectionReport {
  readonly problems: readonly unknown[]
  atValue(path: Path, problem: ProblemDetails): void
  atKey(path: Path, problem: ProblemDetails): void
  requireHost(path: Path, host: string): void
}

/** A member's addresses, ports and data directory. */
export interface MemberEndpoint extends Readonly<Record<'clientPort' | 'peerPort', number>> {
  readonly address: string
  readonly clientAddress?: string
  readonly dataDir: string
  readonly hasTls: boolean
  /** True if only root can start and stop it. */
  readonly needsRoot: boolean
}

export const wrongAddress = (address: string): ProblemDetails => ({
  code: 'WRONG_VALUE',
  message: `"${address}" is not a valid host name or IP address.`,
  hint: addressHint(address),
})

export const hostsIn = ({ members, spares, leftOut }: ListedHosts): readonly string[] => [
  ...Object.values(members),
  ...spares,
  ...leftOut,
]

export const workDirOf = (
  { defaults, hosts }: { defaults: WorkDir; hosts: Readonly<Record<string, WorkDir>> },
  host: string,
): string => hosts[host]?.workDir ?? defaults.workDir ?? '/var/lib/quorate'
