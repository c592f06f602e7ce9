import { findJobFunction } from './job-script.ts'
import { jobPath } from './job.ts'
import type { RemoteHost } from './remote-host.ts'

/** Returns true if a job was started on a host. */
export async function hasJob(host: RemoteHost, key: string): Promise<boolean> {
  const script = `${findJobFunction}\nfind_job "$1" "$2"; [ -e "$keydir" ]`
  const argv = ['sh', '-c', script, 'has-job', jobPath(host, key), host.name]
  return (await host.exec({ reads: true, argv, privileged: true })).code === 0
}
