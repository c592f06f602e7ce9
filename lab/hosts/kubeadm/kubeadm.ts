import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { stringify } from 'yaml'
import { runCommand } from '../../programs/run-command.ts'
import { hostAndPort } from '../names.ts'
import type { RecordedHost } from '../record.ts'
import { etcdTag } from './image-store.ts'

/** The kubeadm configuration that varies between hosts or labs. */
export interface KubeadmSettings {
  readonly host: RecordedHost
  readonly cluster: string
  /** The Kubernetes version, such as `1.33.5`. */
  readonly version: string
  readonly etcdVersion: string
  /** etcd flags that override kubeadm's defaults. */
  readonly etcdFlags?: Readonly<Record<string, string>>
  /** The name or address at which clients reach the API servers. */
  readonly endpoint: string
}

export const apiServerPort = 6443

/** kubeadm's configuration on the hosts. */
export const configurationFile = '/root/kubeadm.yaml'

/** Runs kubeadm before a host has booted, using a local directory as the host's root directory. */
export async function runKubeadm(
  program: string,
  root: string,
  settings: KubeadmSettings,
  words: readonly string[],
): Promise<void> {
  // kubeadm would create these directories with access for root only.
  mkdirSync(join(root, 'var/lib'), { recursive: true })
  mkdirSync(join(root, dirname(configurationFile)), { recursive: true, mode: 0o700 })
  writeFileSync(join(root, configurationFile), kubeadmConfiguration(settings))
  const options = [`--rootfs=${root}`, `--config=${configurationFile}`]
  // The last line of a kubeadm error only explains how to get more detail.
  await runCommand(program, [...words, ...options], { timeoutMs: 60_000, linesInError: 2 })
}

/**
 * Returns arguments that make `kubeadm init` only write files. Skips the phases that need a running cluster, and the
 * components that the lab does not have.
 */
export function initWithout(...phases: readonly string[]): readonly string[] {
  const never = [
    'preflight',
    'control-plane/scheduler',
    'wait-control-plane',
    'upload-config',
    'upload-certs',
    'mark-control-plane',
    'bootstrap-token',
    'kubelet-finalize',
    'addon',
    'show-join-command',
  ]
  return ['init', `--skip-phases=${[...never, ...phases].join(',')}`]
}

/** Makes Go collect garbage only when memory runs low, which halves the CPU time of API server startup. */
const fastStart = [
  { name: 'GOGC', value: 'off' },
  { name: 'GOMEMLIMIT', value: '600MiB' },
]

/** Source: Kubernetes documentation, "kubeadm Configuration (v1beta4)" and "Kubelet Configuration (v1beta1)". */
function kubeadmConfiguration(settings: KubeadmSettings): string {
  const { host, cluster, version, etcdVersion, etcdFlags = {}, endpoint } = settings
  const kubeadm = 'kubeadm.k8s.io/v1beta4'
  const documents = [
    {
      apiVersion: kubeadm,
      kind: 'InitConfiguration',
      localAPIEndpoint: { advertiseAddress: host.address, bindPort: apiServerPort },
      nodeRegistration: {
        name: host.name,
        criSocket: 'unix:///run/containerd/containerd.sock',
        kubeletExtraArgs: [{ name: 'node-ip', value: host.address }],
      },
    },
    {
      apiVersion: kubeadm,
      kind: 'ClusterConfiguration',
      kubernetesVersion: `v${version}`,
      clusterName: cluster,
      controlPlaneEndpoint: hostAndPort(endpoint, apiServerPort),
      // Services have addresses of the same family as the hosts.
      networking: { serviceSubnet: host.address.includes(':') ? 'fd10:96::/112' : '10.96.0.0/12' },
      // These keys are faster to generate than the default RSA keys.
      encryptionAlgorithm: 'ECDSA-P256',
      apiServer: { extraEnvs: fastStart },
      etcd: {
        local: {
          imageTag: etcdTag(etcdVersion),
          extraArgs: Object.entries(etcdFlags).map(([name, value]) => ({ name, value })),
        },
      },
    },
    {
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      kind: 'KubeletConfiguration',
      // Pods have no resource limits; see the containerd configuration.
      cgroupsPerQOS: false,
      enforceNodeAllocatable: ['none'],
    },
  ]
  // kubeadm reads YAML 1.1, in which a bare `off` is false.
  return documents.map((document) => stringify(document, { version: '1.1' })).join('---\n')
}
