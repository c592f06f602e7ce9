import { attempt } from '../../../common/failure.ts'
import { minorOf } from '../../access/client/versions.ts'
import { type ClusterScope, etcdHost } from '../../access/host/etcd-host.ts'
import { binariesNeededBy, readHostFacts } from '../../access/host/facts.ts'

/** Returns why a host cannot restore the data of an etcd version, or "". The version is "" if it is unknown. */
export async function whyWorkHostUnfit({ cluster, context }: ClusterScope, host: string, version: string) {
  const { remote, layout } = etcdHost({ cluster, host }, context)
  const read = await attempt(() => readHostFacts(remote, { ...layout, dataDir: remote.workDir }))
  if ('why' in read) return read.why
  const { etcd = '', workDir } = read.value
  if (workDir !== 'writable')
    return `${remote.workDir} on ${host} is not writable. Correct workDir in the inventory.`
  const missing = binariesNeededBy(etcd).filter((binary) => read.value[binary] === undefined)
  const advice = `Install the binaries of etcd${version && ` 3.${minorOf(version)}`} there, or correct etcd.binDir in the inventory.`
  if (missing.length > 0)
    return `${layout.binDir} on ${host} has no working ${missing.join(' or ')}. ${advice}`
  // A newer etcd upgrades the storage version, after which the members could not read an export.
  return version === '' || minorOf(etcd) === minorOf(version)
    ? ''
    : `${layout.binDir} on ${host} has etcd ${etcd}, but the data is from ${version}. ${advice}`
}
