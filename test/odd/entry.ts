import type { Inputs } from '../support/world.ts'
import type { Setup } from './setup.ts'
import type { Site } from './site.ts'
import type { Sight } from './witness.ts'

/** An entry of one of the three lists. */
export interface Entry {
  /** Unique in all lists. */
  readonly name: string
  /** What the entry decides. Two entries that decide the same thing exclude each other. */
  readonly decides?: readonly string[]
  /** Excludes the set-ups for which it returns false. */
  readonly fits?: (setup: Setup) => boolean
  readonly shape?: (setup: Setup) => unknown
}

/** How a healthy cluster differs from the ordinary one. */
export interface Oddity extends Entry {
  /** The installer, page or report that shows it. */
  readonly source: string
  readonly shape: (setup: Setup) => unknown
}

/** What is wrong with a cluster. */
export interface Fault extends Entry {
  readonly source: string
  /**
   * What the witness must see afterwards. `member`: the quorum lives, and the victim does not serve in it. `quorum`: no
   * quorum. `trouble`: the quorum lives, and something else is wrong. `any`: it depends on the moment.
   */
  readonly breaks: 'member' | 'quorum' | 'trouble' | 'any'
  readonly inject: (site: Site) => Promise<unknown>
  /** The cause, which etcd-inspect must name. */
  readonly cause?: RegExp
  /** The runbooks that must end well in spite of the fault. The others may refuse. */
  readonly curedBy?: readonly string[]
  /** True if acknowledged writes are gone from all disks. Otherwise no advice may lose one. */
  readonly destroys?: true
  /** What a person does when the advice asks for one. Without it, the advice must be a command. */
  readonly mend?: (site: Site) => Promise<unknown>
  /** Returns true while a fault is there that etcdctl does not show. */
  readonly remains?: (site: Site) => Promise<boolean>
}

/** A runbook with its inputs. */
export interface Procedure extends Entry {
  readonly runbook: string
  readonly inputs: (site: Site) => Inputs
  /** True for the runbooks for a lost quorum. They must refuse while it lives. */
  readonly recovers?: true
  /** True if a person who chooses it asks for the state of the backup. */
  readonly goesBack?: true
  readonly needsBackup?: true
  /** The set-ups in which it may refuse although there is no fault. */
  readonly mayRefuse?: (setup: Setup) => boolean
  /** Returns true if the witness sees what a run that ended well has promised. */
  readonly achieved: (after: Sight, before: Sight, site: Site) => boolean | Promise<boolean>
}
