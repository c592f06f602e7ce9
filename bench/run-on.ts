import type { HostsLab } from '../lab/hosts/handle.ts'

/** Runs a shell script as root on a host, bypassing the network. Throws if it fails. */
export async function runOn(lab: HostsLab, host: string, script: string): Promise<void> {
  const { code, stderr } = await lab.run(host, ['sh', '-c', `set -e\n${script}`], { timeoutMs: 600_000 })
  if (code !== 0) throw new Error(`A benchmark script failed on lab host ${host}: ${stderr.trim()}`)
}
