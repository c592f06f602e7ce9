import type { Inputs } from '../support/world.ts'
import type { Setup } from './setup.ts'
import type { Site } from './site.ts'
import type { Sight } from './witness.ts'

/** An oddity, a fault or a procedure. */
export interface Entry {
  /** Unique across all three lists. */
  readonly name: string
  /** The aspects of the setup that the entry controls. Entries that share an aspect are mutually exclusive. */
  readonly decides?: readonly string[]
  /** Returns false for setups that the entry does not apply to. */
  readonly fits?: (setup: Setup) => boolean
  readonly shape?: (setup: Setup) => unknown
}

/** A way in which a healthy cluster differs from the default setup. */
export interface Oddity extends Entry {
  /** The installer, web page or issue that it was taken from. */
  readonly source: string
  readonly shape: (setup: Setup) => unknown
}

/** A failure that is injected into a cluster. */
export interface Fault extends Entry {
  readonly source: string
  /**
   * The state that the witness must observe afterwards. `member`: the cluster has quorum, but the victim is not
   * serving. `quorum`: quorum is lost. `trouble`: the cluster has quorum, but something else is wrong. `any`: depends
   * on timing.
   */
  readonly breaks: 'member' | 'quorum' | 'trouble' | 'any'
  readonly inject: (site: Site) => Promise<unknown>
  /** The cause that etcd-inspect must report. */
  readonly cause?: RegExp
  /** The runbooks that must succeed despite the fault. Others can refuse to run. */
  readonly curedBy?: readonly string[]
  /** True if acknowledged writes are gone from all disks. Otherwise, following the advice must not lose any. */
  readonly destroys?: true
  /** The manual fix, applied when the advice calls for an operator. If undefined, the advice must be a command. */
  readonly mend?: (site: Site) => Promise<unknown>
  /** Returns true while the fault is still present, for faults that etcdctl does not show. */
  readonly remains?: (site: Site) => Promise<boolean>
}

/** A runbook with its inputs. */
export interface Procedure extends Entry {
  readonly runbook: string
  readonly inputs: (site: Site) => Inputs
  /** True for runbooks that recover from quorum loss. They must refuse to run while the cluster has quorum. */
  readonly recovers?: true
  /** True if choosing this runbook is an explicit request to return to the state of the backup. */
  readonly goesBack?: true
  readonly needsBackup?: true
  /** Returns true for setups in which it can refuse to run even without a fault. */
  readonly mayRefuse?: (setup: Setup) => boolean
  /** Returns true if the witness observes the result that a successful run promises. */
  readonly achieved: (after: Sight, before: Sight, site: Site) => boolean | Promise<boolean>
}
