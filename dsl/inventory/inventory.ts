import type { BackupStore } from './backup-settings.ts'
import type { HookEvent } from '../program/program.ts'
import type { Timeouts } from './timeouts.ts'
import type { Values, DeepReadonly, Filled } from '../util/json.ts'
import type { ClusterSource, HostSource, SshSource } from './inventory-schema.ts'
import type { ParsedSections, SectionKey } from './sections.ts'

/** An inventory after parsing. Defaults are filled in, and all paths are absolute. The schema describes each key. */

type SshLogin = 'user' | 'port' | 'identity' | 'knownHosts'
type OnlyOpenSsh = 'config' | 'alias' | 'like'

/** Host settings that the inventory passes to the local `ssh`. Other settings come from the SSH configuration. */
export type OpenSshSettings = Filled<Pick<SshSource, SshLogin | OnlyOpenSsh>>

export interface SshSettings extends Filled<Omit<SshSource, OnlyOpenSsh | 'transport'>, SshLogin | 'sudo'> {
  /** Set for `transport: openssh`. `port`, `user`, `identity` and `knownHosts` may then hold unused defaults. */
  readonly openssh?: OpenSshSettings
  /** Set if the host is not reached over SSH. The other settings are then unused. */
  readonly without?: 'none' | 'local'
  /** The address under which `knownHosts` lists the host key. Default: the address of the host. */
  readonly keyOf?: string
}

interface Named {
  readonly name: string
  readonly vars?: Values
  /** Read them with `timeoutsOf`. A host has the longest timeouts among its clusters. */
  readonly timeouts?: Partial<Timeouts>
}

/** The keys that keep their type from the schema. */
type AsWritten<Source, Converted extends string> = DeepReadonly<
  Omit<Source, Converted | keyof Named | SectionKey>
>

export interface Host extends Named, Filled<AsWritten<HostSource, 'ssh'>, 'address' | 'workDir'> {
  readonly ssh: SshSettings
}

/** The client certificate for connections to members. The files are on the worker's machine. */
export type ClientTls = Filled<NonNullable<ClusterSource['tls']>, 'ca'>

export type ClientAuth = NonNullable<Cluster['auth']>

export interface Cluster
  extends
    Named,
    ParsedSections,
    Filled<AsWritten<ClusterSource, 'tls' | 'backup' | 'bandwidth' | 'hooks'>, 'members' | 'spares'> {
  readonly tls?: ClientTls
  readonly backup?: BackupStore
  /** In bytes per second. */
  readonly bandwidth?: number
  /** Runbook names. */
  readonly hooks?: Readonly<Partial<Record<HookEvent, readonly string[]>>>
}

/** The file that defines each entry of an inventory. */
export interface InventoryParts {
  readonly defaults: string | undefined
  readonly hosts: Readonly<Record<string, string | undefined>>
  readonly clusters: Readonly<Record<string, string | undefined>>
}

export interface Inventory {
  /** The inventory file or directory. */
  readonly file: string
  /** Set if `file` is a directory. */
  readonly parts?: InventoryParts
  readonly hosts: Readonly<Record<string, Host>>
  /** Host names by group. Absent if there are no groups. */
  readonly groups?: Readonly<Record<string, readonly string[]>>
  readonly clusters: Readonly<Record<string, Cluster>>
}
