import type { LabHostFile } from '../host-file.ts'
import { pauseImage } from './image-store.ts'

/** The folder of the kubelet's manifests. Source: Kubernetes, `GetStaticPodDirectory` in kubeadm's constants.go. */
export const manifests = '/etc/kubernetes/manifests'

/**
 * The name of the API servers in the kubeconfigs on the hosts. `/etc/hosts` lists an address for each, the host's own first.
 * Clients try them in this order.
 */
export const controlPlaneName = 'control-plane'

/**
 * A container on a lab host has no limits of memory and processor time, because the control groups of many machines do not
 * offer them to the lab. It also cannot protect itself from the OOM killer, which needs a privilege of the whole machine.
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

/** As the Debian package of Kubernetes has it. Source: kubernetes/release, cmd/krel/templates/latest/kubelet. */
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

/** As the Debian package has it. Source: kubernetes/release, cmd/krel/templates/latest/kubeadm/10-kubeadm.conf. */
const kubeadmSettings = `[Service]
Environment="KUBELET_KUBECONFIG_ARGS=--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf"
Environment="KUBELET_CONFIG_ARGS=--config=/var/lib/kubelet/config.yaml"
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
EnvironmentFile=-/etc/default/kubelet
ExecStart=
ExecStart=/usr/bin/kubelet $KUBELET_KUBECONFIG_ARGS $KUBELET_CONFIG_ARGS $KUBELET_KUBEADM_ARGS $KUBELET_EXTRA_ARGS
`

/**
 * The kubelet ends if it cannot set some settings of the kernel, which a lab must not change, and if there is no kernel log.
 * So it sees the settings that it wants, and an empty log.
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

/** The files of a host with a kubelet, apart from those that kubeadm writes. */
export const nodeFiles: readonly LabHostFile[] = [
  { path: 'etc/containerd/config.toml', text: containerdSettings },
  { path: kubelet, text: kubeletUnit },
  { path: `${kubelet}.d/10-kubeadm.conf`, text: kubeadmSettings },
  { path: `${kubelet}.d/20-lab.conf`, text: labSettings },
]
