import { sentences } from '../../../engine/action/finding.ts'
import type { Observation } from '../../diagnosis/observe/observation.ts'
import { findingContextOf } from '../../diagnosis/rules/diagnose.ts'
import { judgeHistory } from '../../diagnosis/rules/history.ts'
import { clusterOfMembers, hostsThat, judgeOutage, judgeSplit } from '../../diagnosis/rules/recovery.ts'
import { clusterOn } from '../../diagnosis/rules/standing.ts'
import { explain } from '../../findings/explain.ts'
import { replaceFirst } from '../../findings/remedies.ts'
import type { RecoverySurvey } from './survey-view.ts'

/** Returns what the rules of etcd-inspect say about an outage, or about a cluster that serves the wrong data. */
export function diagnoseOutage(seen: Observation): RecoverySurvey['diagnosis'] {
  if (seen.quorum.lost !== 'no') {
    const { finding, method } = judgeOutage(seen)
    const { code, message, remedy } = explain(finding, findingContextOf(seen))
    const isPending =
      code === 'quorum-data-unknown' && hostsThat(seen, 'unknown').every((one) => one.isDeferred)
    const text = sentences(message, method === 'none' && remedy.text)
    return { code, method, text: isPending ? notReadYet : text }
  }
  const wrong = judgeHistory(seen) ?? (seen.etcd.split && judgeSplit(seen))
  if (!wrong) return { code: '', method: 'none', text: adviceWhileServing(seen) }
  const { code, message, remedy } = explain(wrong, findingContextOf(seen))
  if (remedy.runbook === 'etcd-recover') return { code, method: 'restore', text: message }
  const text = sentences(message, remedy.text, remedy.command && `Use \`${remedy.command}\`.`)
  return { code, method: 'none', text }
}

const notReadYet =
  'The databases of the stopped members have not been read yet. To get a recommendation, run etcd-inspect.'

function adviceWhileServing({ cluster, hosts }: Observation): string {
  const [members, clusterId] = [hosts.filter(({ member }) => member !== ''), clusterOfMembers(hosts)]
  const strays = members.filter((host) => host.status && clusterOn(host) !== clusterId)
  const own = members.filter((host) => clusterOn(host) === clusterId)
  if (strays.length === 0)
    return 'Use a runbook for a working cluster, such as etcd-replace-member. To restore a snapshot anyway, name it in snapshotHost and snapshotPath.'
  const [onStrays, onOwn] = [strays, own].map((some) => some.map(({ host }) => host).join(', '))
  const stray = `etcd on ${onStrays} belongs to a different cluster from the data on ${onOwn}.`
  if (2 * own.filter(({ status }) => status).length > members.length)
    return `${stray} ${replaceFirst(
      cluster,
      strays.map(({ member }) => member),
    )}`
  return `${stray} Decide which data to keep. To keep the data on ${onOwn}, stop etcd on ${onStrays}. Then run etcd-inspect.`
}
