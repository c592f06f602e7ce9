import { jobPath } from './job.ts'
import { findJobFunction, flushFunction } from './job-script.ts'
import type { RemoteHost } from './remote-host.ts'

/**
 * Invalidates the recorded result of a job whose effect was undone, so that the next call with the same key runs it
 * again. Modifies only the job's directory.
 */
export async function forgetJob(host: RemoteHost, key: string): Promise<void> {
  await host.exec({ argv: ['sh', '-c', script, 'forget', jobPath(host, key), host.name], privileged: true })
}

const script = `${findJobFunction}${flushFunction}
find_job "$1" "$2"
umask 077
for try in "$keydir"/[0-9]*; do [ ! -e "$try/code" ] || { echo - >"$try/reported"; flush "$try/reported" "$try"; }; done`
