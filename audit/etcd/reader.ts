import { recordsIn } from '../../dsl/util/json.ts'
import type { RunReader } from '../record/reader.ts'
import { RecoveryCollector } from './recovery.ts'
import { lostSurveyIn, surveyedMembers } from './survey.ts'
import { quorumStateIn } from './outage-start.ts'
import { restoredDataCollector } from './restored-data.ts'

export const etcdReader: RunReader = {
  collectRecovery: () => new RecoveryCollector(),
  collectRestored: restoredDataCollector,
  readsBackups: ['snapshot.distribute', 'backup.drill', 'changes.apply'],
  restoringActions: ['keys.put', 'keys.undo'],
  quorumIn: quorumStateIn,
  releasedRecoveries: /^(etcd-recover|etcd-restore-|kubernetes-restore)/,
  changesMembers: /^(service\.start|etcd\.member\.)/,
  showsChange: (action, { problems, hasNewerBackup }) =>
    action === 'recover.recheck' && recordsIn(problems).length > Number(hasNewerBackup === true),
  membersWithoutQuorum(action, output) {
    const survey = lostSurveyIn(action, output)
    return survey && surveyedMembers(survey)
  },
  upkeep: {
    'etcd.backup': { kind: 'backup', read: ({ takenAt }) => ({ atMs: Date.parse(String(takenAt)) }) },
    'backup.drill': {
      kind: 'drill',
      read: ({ ok, isFallback }) => (ok === true && isFallback !== true ? {} : undefined),
    },
    'etcd.survey': { kind: 'certificates', read: firstExpiry },
  },
}

function firstExpiry(output: Readonly<Record<string, unknown>>) {
  const ofMembers = recordsIn(output['hosts'])
    .filter(({ member }) => member !== '')
    .map(({ certificates }) => recordsIn(certificates))
  // An unreachable host may have the certificate that expires first.
  if (ofMembers.length === 0 || ofMembers.some((list) => list.length === 0)) return undefined
  const all = [...ofMembers.flat(), ...recordsIn(output['certificates'])]
  return { endsMs: Math.min(...all.map(({ endsAt }) => Date.parse(String(endsAt)))) }
}
