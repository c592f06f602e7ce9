import { parseDocument } from 'yaml'

const container = ['spec', 'containers', 0]

/**
 * Turns the etcd manifest of the lab's kubeadm into that of kubeadm 1.37. etcd 3.7 rejects the experimental flags of the
 * former. Source: Kubernetes 1.37.0, `GetEtcdPodSpec` and `getEtcdCommand` in cmd/kubeadm/app/phases/etcd/local.go.
 */
export function asKubeadm137(manifest: string): string {
  const pod = parseDocument(
    manifest
      .replace('--experimental-initial-corrupt-check=true', '--feature-gates=InitialCorruptCheck=true')
      .replace('--experimental-watch-progress-notify-interval', '--watch-progress-notify-interval'),
  )
  const port = pod.getIn([...container, 'livenessProbe', 'httpGet', 'port'])
  const named = { containerPort: port, name: 'probe-port', protocol: 'TCP' }
  pod.setIn([...container, 'ports'], pod.createNode([named]))
  for (const probe of ['livenessProbe', 'readinessProbe', 'startupProbe'])
    pod.setIn([...container, probe, 'httpGet', 'port'], named.name)
  return pod.toString({ indentSeq: false, lineWidth: 0 })
}
