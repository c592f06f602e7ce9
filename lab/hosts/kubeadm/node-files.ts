import type { LabHostFile } from '../host-file.ts'
import { pauseImage } from './image-store.ts'

/** The static pod manifest directory. Source: Kubernetes, `GetStaticPodDirectory` in kubeadm's constants.go. */
export const manifests = '/etc/kubernetes/manifests'

/**
 * The API server host name in the hosts' kubeconfigs. `/etc/hosts` maps the name to the address of every API server,
 * with the local server first. Clients try the addresses in that order.
 */
export const controlPlaneName = 'control-plane'

/**
 * Containers on lab hosts have no memory or CPU limits, because many machines do not delegate those cgroup controllers
 * to the lab. The containers also have no protection from the OOM killer, because that needs a machine-wide privilege.
 */
const containerdSettings = `version = 2

[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "${pauseImage}"
  disable_cgroup = true
  disable_apparmor = true
  restrict_oom_score_adj = true

[plugins."io.containerd.internal.v1.opt"]
  path = "/var/lib/containerd/opt"
`

/** Matches the Kubernetes Debian package. Source: kubernetes/release, cmd/krel/templates/latest/kubelet. */
const kubeletUnit = `[Unit]
Description=kubelet
Wants=network-online.target
After=network-online.target

[Service]
ExecStart=/usr/bin/kubelet
Restart=always
StartLimitInterval=0
RestartSec=10

[Install]
WantedBy=multi-user.target
`

/** Matches the Debian package. Source: kubernetes/release, cmd/krel/templates/latest/kubeadm/10-kubeadm.conf. */
const kubeadmSettings = `[Service]
Environment="KUBELET_KUBECONFIG_ARGS=--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf"
Environment="KUBELET_CONFIG_ARGS=--config=/var/lib/kubelet/config.yaml"
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
EnvironmentFile=-/etc/default/kubelet
ExecStart=
ExecStart=/usr/bin/kubelet $KUBELET_KUBECONFIG_ARGS $KUBELET_CONFIG_ARGS $KUBELET_KUBEADM_ARGS $KUBELET_EXTRA_ARGS
`

/**
 * The kubelet exits if there is no kernel log or if it cannot set certain sysctls. A lab must not change those
 * sysctls, so this drop-in fakes the expected values. It also gives the kubelet an empty kernel log.
 * Source: Kubernetes, `setupKernelTunables` in pkg/kubelet/cm/container_manager_linux.go.
 */
const labSettings = `[Unit]
After=containerd.service

[Service]
Environment=GOGC=off GOMEMLIMIT=200MiB
ExecStartPre=/bin/sh -c '[ -e /dev/kmsg ] || ln -s /dev/null /dev/kmsg'
${Object.entries({ 'vm/overcommit_memory': 1, 'kernel/panic': 10, 'kernel/panic_on_oops': 1 })
  .map(
    ([name, value]) =>
      `ExecStartPre=/bin/sh -c 'read now </proc/sys/${name}; [ "$now" = ${value} ] || { mkdir -p /run/lab/${name}; echo ${value} >/run/lab/${name}/value; mount --bind /run/lab/${name}/value /proc/sys/${name}; }'`,
  )
  .join('\n')}
`

const kubelet = 'usr/lib/systemd/system/kubelet.service'

/** The files of a kubelet host, other than those that kubeadm writes. */
export const nodeFiles: readonly LabHostFile[] = [
  { path: 'etc/containerd/config.toml', text: containerdSettings },
  { path: kubelet, text: kubeletUnit },
  { path: `${kubelet}.d/10-kubeadm.conf`, text: kubeadmSettings },
  { path: `${kubelet}.d/20-lab.conf`, text: labSettings },
]
