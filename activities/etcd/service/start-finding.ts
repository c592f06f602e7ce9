/** Something that the next start of etcd on a host does differently, or that prevents it. */
export interface StartFinding {
  readonly kind: StartFindingKind
  /**
   * `breaks`: the start fails or does harm. `changes`: it applies something new. `unknown`: the host could not be read.
   */
  readonly severity: 'breaks' | 'changes' | 'unknown'
  /** Sentences that name the host and the file. */
  readonly problem: string
  readonly cure: string
  /** The setting and the place that has it, if the finding is about one. */
  readonly setting?: { readonly flag: string; readonly where: string }
}

export type StartFindingKind =
  | 'force-new-cluster'
  | 'other-data'
  | 'permission'
  | 'identity'
  | 'conflict'
  | 'refused-setting'
  | 'program'
  | 'certificate'
  | 'service'
  | 'closed'
  | 'outside'
  | 'notify'
  | 'log-deleted'
  | 'fence'
  | 'config'
  | 'pending'
  | 'unread'

export function breaks(
  kind: StartFindingKind,
  problem: string,
  cure: string,
  setting?: StartFinding['setting'],
): StartFinding {
  const { flag, where } = setting ?? {}
  return { kind, severity: 'breaks', problem, cure, ...(flag && where && { setting: { flag, where } }) }
}

export const findingText = ({ problem, cure }: StartFinding): string => `${problem} ${cure}`
