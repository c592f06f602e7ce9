import { createKubernetesClient, type KubernetesClient } from '../../kubernetes-client.ts'
import { allOrFirstError } from '../../lab-host.ts'
import { pollUntil } from '../../poll.ts'
import type { HostsLab } from '../handle.ts'
import { hostAndPort } from '../names.ts'
import { apiServerPort, configurationFile } from './kubeadm.ts'

/**
 * Waits until the API server on each member host is ready, then has kubeadm upload its configuration to the cluster
 * and mark the nodes as control plane nodes.
 */
export async function finishControlPlane(lab: HostsLab): Promise<void> {
  const hosts = Object.values(lab.members)
  await allOrFirstError(
    hosts.map(async (host, index) => {
      const endpoint = hostAndPort(lab.host(host).address, apiServerPort)
      const client = createKubernetesClient(endpoint, lab.kubernetes?.tls)
      try {
        await untilServing(lab, host, client)
        // Pods need this service account, which the controller manager would normally create.
        if (index === 0) await client.ask('POST', SERVICE_ACCOUNTS, { metadata: { name: 'default' } })
      } finally {
        client.close()
      }
      await runPhase(lab, host, 'mark-control-plane')
    }),
  )
  // The `kubelet` phase also annotates its node with the CRI socket, without which `kubeadm upgrade node` fails.
  // Source: kubeadm 1.33, `cmd/kubeadm/app/cmd/phases/init/uploadconfig.go`.
  for (const [index, host] of hosts.entries())
    await runPhase(lab, host, 'upload-config', index === 0 ? 'all' : 'kubelet')
}

const SERVICE_ACCOUNTS = '/api/v1/namespaces/default/serviceaccounts'

async function runPhase(lab: HostsLab, host: string, ...phase: readonly string[]): Promise<void> {
  const words = ['kubeadm', 'init', 'phase', ...phase, `--config=${configurationFile}`]
  const { code, stderr } = await lab.run(host, words, { timeoutMs: SERVING_TIMEOUT_MS })
  if (code !== 0)
    throw new Error(`${words.join(' ')} exited with code ${code} on lab host ${host}: ${stderr.trim()}`)
}

/** A busy machine needs minutes to start three API servers. */
const SERVING_TIMEOUT_MS = 300_000

async function untilServing(lab: HostsLab, host: string, client: KubernetesClient): Promise<void> {
  if (await pollUntil(client.ready, SERVING_TIMEOUT_MS, 100)) return
  const { stdout } = await lab.run(host, ['sh', '-c', 'tail -n 8 /var/log/containers/kube-apiserver-*.log'])
  throw new Error(
    `The API server on lab host ${host} did not become ready within ${SERVING_TIMEOUT_MS / 1000} s. Its log ends with:\n${stdout}`,
  )
}
