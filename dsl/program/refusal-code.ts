/**
 * Codes for refusals that do not come from a guard or precondition, which use their own name as the code. Runbooks and
 * other programs depend on these codes, so a released code must not change its meaning. See docs/explanation/safety.md.
 */
export type RefusalCode =
  // Actions
  | 'invalid-input'
  | 'approval-missing'
  | 'own-writes'
  | 'host-key-untrusted'
  | 'http-not-allowed'
  | 'no-backup'
  | 'state-unavailable'
  | 'host-unreachable'
  | 'restore-impossible'
  | 'source-undecided'
  | 'not-available'
  | 'inventory-outdated'
  // Steps
  | 'assertion'
  | 'problems'
  | 'rejected'
  | 'expired'
  | 'too-large'
  | 'member-stopped'
  | 'hook-failed'
  | 'changed-by-remedy'
  | 'outdated-step'
  | 'not-admitted'
  | 'cancelled'
