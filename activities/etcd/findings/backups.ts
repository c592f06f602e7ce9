import { message } from './finding.ts'

/** The verdict on the backups has already put the problem into words. */
const stated = (means: string) =>
  message(means, ({ problem }: Record<'destination' | 'problem', string>) => problem)

export const ofBackups = {
  'backup-damaged': stated('A copy of a backup is incomplete, or a check has found it damaged.'),
  'backup-missing': stated('The newest backup has vanished from all destinations.'),
  'backup-drill-failed': stated('A drill restored the newest backup, and its data was wrong.'),
  'backup-unverified': stated('The newest backup was modified after it was verified.'),
  'backup-gap': stated('A segment after the newest snapshot is missing or damaged in a destination.'),
  'backup-lags': stated(
    'The cluster is serving, but its continuous backup is more than a minute behind, or has not started.',
  ),
  'backup-destination-behind': stated('A destination lacks the newest backup.'),
  'backup-destination-unreadable': stated('A destination cannot be listed.'),
  'backup-clock-differs': stated(
    "The worker's clock differs from the members', so restores to these times are refused.",
  ),
  'backup-lacks-owner': stated('A recovery onto empty hosts would not know which user etcd runs as.'),
  'backup-lacks-settings': stated("A recovery onto empty hosts would lack the members' settings."),
}

const toEncrypt = 'Set backup.recipients in the inventory, or `unencrypted: true` next to `s3`.'

export const ofBuckets = {
  'bucket-withheld': message(
    'A bucket has neither `recipients` nor `unencrypted: true`, and the cluster has never used it.',
    ({ destination }: Record<'destination', string>) =>
      `Nothing is uploaded to ${destination}, because it would not be encrypted. Backups go to the other destinations, or to the hosts. ${toEncrypt}`,
  ),
  'bucket-unencrypted': message(
    'A bucket in use has neither `recipients` nor `unencrypted: true`.',
    ({ destination }: Record<'destination', string>) =>
      `The backups in ${destination} are not encrypted, so whoever can read the bucket can read every key and value. ${toEncrypt}`,
  ),
}

export const isBackupFinding = (code: string): code is keyof typeof ofBackups =>
  Object.hasOwn(ofBackups, code)
