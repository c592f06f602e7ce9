import { defined, recordOf } from '../../dsl/util/json.ts'
import { ledUntil, type RecoverySource } from '../../views/recovery.ts'
import { backupsShape, type LostSurvey, missingEntries, numberIn, snapshotLoss } from './survey.ts'

type Fields = Readonly<Record<string, unknown>>

/** Derives the source of a recovery from its actions. Releases up to 0.4.0 did not record their decision. */
export class ReleasedSource {
  #first: LostSurvey | undefined
  #latest: LostSurvey | undefined
  #snapshot: Fields | undefined
  #point: Fields | undefined
  /** The path of the snapshot that the run built for the restore point in `#point`. */
  #changed: unknown
  #survivor: { readonly source: RecoverySource; readonly copy: unknown } | undefined
  #leases: RecoverySource['leases']
  /** The revision of the snapshot before its leases were replaced. */
  #unedited: number | undefined

  get point(): Fields | undefined {
    return this.#point
  }

  /** The manifest of a snapshot that the survey may not list. */
  get backups(): LostSurvey['backups'] {
    return backupsShape.parse(this.#snapshot?.['backups'])
  }

  done(action: string, input: Fields, output: Fields, survey: LostSurvey | undefined): void {
    this.#first ??= survey
    this.#latest = survey ?? this.#latest
    if (action === 'snapshot.distribute')
      this.#snapshot = { host: input['host'], path: input['path'], backups: output['backups'] }
    if (action === 'backup.point') this.#point = output
    if (action === 'recover.question' && recordOf(output['point'])['path'])
      this.#point = recordOf(output['point'])
    if (action === 'recover.question')
      this.#leases =
        output['replacesLeases'] === true
          ? 'replaced'
          : output['mayLoseWrites'] === false
            ? 'valid'
            : undefined
    if (action === 'leases.replace') this.#unedited = numberIn(input['revision'])
    if (action === 'changes.apply') this.#changed = output['path']
    if (action === 'survivor.try') this.#tried(String(input['host']), output)
  }

  /** Returns the data that survivor.force or etcd.restore installs. */
  installedBy(action: string, input: Fields, isWrongData: boolean): RecoverySource | undefined {
    const source =
      action === 'survivor.force'
        ? this.#survivor?.source
        : this.#restored(this.#unedited ?? numberIn(input['revision']))
    return source && { ...source, ...(isWrongData && replacedLoss), ...defined({ leases: this.#leases }) }
  }

  #tried(host: string, { revision, path }: Fields): void {
    if (this.#first === undefined || this.#latest === undefined) return
    // Use the first survey, because later ones find the member stopped.
    const { member, leaderLostAt = '' } = this.#first.hosts.find((one) => one.host === host) ?? {}
    const ledUntilMs = numberIn(ledUntil(Date.parse(leaderLostAt)))
    const place = `${member ?? 'a member'} on ${host}`
    const loss = missingEntries(this.#latest, host, numberIn(revision))
    const source = {
      kind: 'survivor',
      place,
      revision: numberIn(revision),
      ledUntilMs,
      undone: false,
      ...loss,
    } as const
    this.#survivor = { source, copy: path }
  }

  /**
   * Returns the source of a restored snapshot. If the snapshot is a copy of a survivor's data, the source is the
   * survivor.
   */
  #restored(revision: number | undefined): RecoverySource | undefined {
    if (this.#latest === undefined) return undefined
    const { host = '?', path = '?', backups } = this.#snapshot ?? {}
    if (this.#survivor !== undefined && this.#survivor.copy === path) return this.#survivor.source
    // The survey does not list snapshots that are stored elsewhere, such as on the worker's machine.
    const backup = [...this.#latest.backups, ...backupsShape.parse(backups)].find(
      (one) => one.host === host && one.path === path,
    )
    const point = path === this.#changed || path === this.#point?.['path'] ? this.#point : undefined
    const { host: from = host, path: file = path, takenAt = backup?.takenAt, wholeUntil } = point ?? {}
    const reached = numberIn(point?.['revision']) ?? revision
    return {
      kind: 'snapshot',
      place: `${String(from)}:${String(file)}`,
      revision: reached,
      takenMs: numberIn(Date.parse(String(takenAt))),
      ...(Boolean(wholeUntil) && { wholeUntilMs: numberIn(Date.parse(String(wholeUntil))) }),
      undone: false,
      ...snapshotLoss(this.#latest, reached, backup),
    }
  }
}

const replacedLoss = {
  lost: 0,
  whyMore:
    'Writes that only the replaced data had remain in the data directories that were moved aside. Each cluster that was serving was also backed up.',
}
