/**
 * The codes of the refusals that come from neither a guard nor a precondition. Those have its name as their code.
 * Runbooks and other programs read them, so a released code keeps its meaning. docs/safety.md explains each one.
 */
export type RefusalCode =
  // Actions
  | 'invalid-input'
  | 'approval-missing'
  | 'host-key-untrusted'
  | 'http-not-allowed'
  | 'no-backup'
  | 'state-unavailable'
  | 'host-unreachable'
  | 'restore-impossible'
  // Steps
  | 'assertion'
  | 'problems'
  | 'rejected'
  | 'expired'
  | 'too-large'
  | 'not-admitted'
