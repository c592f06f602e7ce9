import { join } from 'node:path'
import { argvText } from '../../../dsl/util/argv-text.ts'
import { defined } from '../../../dsl/util/json.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import type { Command, Invocation } from '../../command.ts'
import { availableWidth, table } from '../../view/table.ts'
import { fault } from './fault.ts'
import { directoryFlag, labDirectory, splitCommas, findRunningLab } from './running-lab.ts'
import { shell } from './shell.ts'
import { choiceOf, integerOf } from '../../flag-values.ts'

const install: Command = {
  name: 'lab hosts install',
  summary: 'install the packages for a hosts lab with apt-get (needs root on Debian or Ubuntu)',
  details:
    'The first lab also creates a root file system for its hosts, which takes about half a minute. Later labs reuse it.',
  async run({ terminal, print }) {
    const { hostsLabPackages, installHostsLabPackages } = await import('../../../lab/hosts/requirements.ts')
    await installHostsLabPackages((line) => terminal.err(line))
    print({ packages: hostsLabPackages }, 'All packages for a hosts lab are installed.')
  },
}

const up: Command = {
  name: 'lab hosts up',
  usage:
    '[--version V] [--members N] [--spares N] [--with KIND,…] [--packages NAME,…] [--no-tls] [--ipv6] [--company] [--bare]',
  summary: 'boot real hosts with an etcd cluster on this machine (needs root on Linux)',
  details: `Boots the hosts h1, h2, … with systemd, OpenSSH and their own addresses. The first hosts run the members etcd-1, etcd-2,
…; the rest are spares. The lab keeps running until you run \`quorate lab hosts down\`.

--with takes a comma-separated list of extra hosts:
  docker     dk, for etcd in Docker
  haproxy    lb, with HAProxy in front of the members
  supervise  sv, for etcd under daemontools
  script     sc, for etcd with start and stop scripts

--with kubeadm sets up h1, h2, … as kubeadm does: a kubelet runs etcd and kube-apiserver as static pods, and each member is
named after its host. The Kubernetes binaries come from the directory in QUORATE_KUBERNETES, the PATH, the official release, or a one-time Go build
that takes half an hour. --with controllers does the same and adds kube-controller-manager from the PATH or conda-forge.

--company simulates a corporate network, with a bastion named gate and SSH certificates. This machine can reach only the bastion's SSH server, hosts cannot SSH
to each other, logins print a banner, and etcd has a dedicated disk.`,
  flags: {
    version: {
      value: 'V',
      help: 'the etcd version, such as 3.6 or 3.6.16 (default 3.6, or 3.5 with kubeadm)',
    },
    versions: {
      value: 'V,V',
      help: 'extra versions to install, for upgrades (default none, or 3.6 with kubeadm)',
    },
    members: { value: 'N', help: 'the number of members (default 3)' },
    spares: { value: 'N', help: 'the number of hosts without a member (default 2, or 1 with kubeadm)' },
    with: { value: 'KIND,KIND', help: 'extra hosts (see above)' },
    packages: { value: 'NAME,NAME', help: 'extra Debian packages to install on all hosts' },
    'no-tls': { help: 'use plain HTTP for clients and peers' },
    ipv6: { help: 'use IPv6 addresses only' },
    company: { help: 'simulate a corporate network and logins (see above)' },
    bare: { help: 'do not configure etcd, so that you can try bootstrapping a cluster' },
    directory: directoryFlag,
  },
  async run(invocation) {
    const { flags, terminal } = invocation
    const directory = labDirectory(invocation)
    const startedMs = Date.now()
    const kinds = splitCommas(flags.text('with')).map((word) => choiceOf('--with', word, hostKinds))
    const [version, versions, spares] = [flags.text('version'), flags.text('versions'), flags.text('spares')]
    const options = {
      kubeadm: kinds.includes('kubeadm') || kinds.includes('controllers'),
      controllers: kinds.includes('controllers'),
      ...defined({ version }),
      ...(versions !== undefined && { versions: splitCommas(versions) }),
      members: integerOf('--members', flags.text('members') ?? '3', 1, MOST_HOSTS),
      ...(spares !== undefined && { spares: integerOf('--spares', spares, 0, MOST_HOSTS) }),
      extras: kinds.filter((kind) => kind !== 'kubeadm' && kind !== 'controllers'),
      packages: splitCommas(flags.text('packages')),
      tls: !flags.on('no-tls'),
      ipv6: flags.on('ipv6'),
      company: flags.on('company'),
      start: !flags.on('bare'),
    }
    const { startHostsLab } = await import('../../../lab/hosts/lab.ts')
    const { runningHostsLab } = await import('../../../lab/hosts/handle.ts')
    const running = runningHostsLab(directory)
    if (running !== undefined) {
      terminal.err('The lab is already running. Stop it with `quorate lab hosts down`.')
      return show(invocation, running)
    }
    const lab = await startHostsLab({ ...options, directory, keep: true, onProgress: terminal.err })
    terminal.err(`Ready after ${((Date.now() - startedMs) / 1000).toFixed(1)} s.`)
    return show(invocation, lab)
  },
}

const down: Command = {
  name: 'lab hosts down',
  usage: '[--directory DIR | --all]',
  summary: 'stop the hosts lab and clean up crashed labs',
  details: 'Removes all processes, mounts, network bridges and control groups of the lab.',
  flags: {
    all: { help: 'stop every hosts lab on this machine, including those used by running tests' },
    directory: directoryFlag,
  },
  async run(invocation) {
    const { flags, print } = invocation
    const { requireHostsLab } = await import('../../../lab/hosts/requirements.ts')
    requireHostsLab()
    const { runningLabs, endLab, sweepDeadLabs } = await import('../../../lab/hosts/registry.ts')
    const directory = labDirectory(invocation)
    const swept = await sweepDeadLabs()
    const chosen = runningLabs().filter((lab) => flags.on('all') || lab.directory === directory)
    for (const { number } of chosen) await endLab(number)
    const ended = [...swept, ...chosen.map(({ number }) => number)]
    print({ ended }, ended.length === 0 ? 'No hosts lab was running.' : 'Stopped the hosts lab.')
  },
}

const status: Command = {
  name: 'lab hosts status',
  usage: '[--directory DIR]',
  summary: 'show the hosts of the lab and their members',
  flags: { directory: directoryFlag },
  run: async (invocation) => show(invocation, await findRunningLab(invocation)),
}

export const labHosts: readonly Command[] = [install, up, shell, down, status, fault]

const hostKinds = ['kubeadm', 'controllers', 'docker', 'haproxy', 'supervise', 'script'] as const

const MOST_HOSTS = 9

async function show({ flags, terminal }: Invocation, lab: HostsLab) {
  const hosts = await Promise.all(lab.hosts.map(({ name }) => hostShown(lab, name)))
  const { directory, inventory, cluster, version, versions, kubernetes } = lab
  const { kubeconfig } = kubernetes ?? {}
  if (flags.on('json')) {
    const facts = { directory, inventory, kubeconfig, cluster, version, versions, hosts }
    return terminal.out(JSON.stringify(facts, null, 2))
  }
  const rows = hosts.map(({ name, address, kind, state, member, version, leader }) => [
    name,
    address,
    kind,
    state,
    member === null ? '' : `${member} ${version}${leader ? ' leader' : ''}`,
  ])
  terminal.out(table(['HOST', 'ADDRESS', 'KIND', 'STATE', 'MEMBER'], rows, availableWidth(terminal)))
  const [identity, known] = [join(directory, 'ssh/id_ed25519'), join(directory, 'ssh/known_hosts')]
  const options = lab.sshConfig
    ? ['-F', lab.sshConfig]
    : ['-i', identity, '-o', `UserKnownHostsFile=${known}`]
  terminal.out(`
  ${argvText(['quorate', 'lab', 'hosts', 'shell', ...(flags.text('directory') === undefined ? [] : ['--directory', directory])])}
  export QUORATE_INVENTORY=${argvText([inventory])}${kubeconfig ? `\n  export KUBECONFIG=${argvText([kubeconfig])}` : ''}
  ${argvText(['ssh', ...options, `ops@${lab.hosts[0]?.address ?? ''}`])}`)
}

/** Describes a host. `member` and `version` are null if no member responds. */
async function hostShown(lab: HostsLab, name: string) {
  const { createEtcdClient } = await import('../../../lab/etcd-client.ts')
  const { address, endpoint, kind } = lab.host(name)
  const state = lab.state(name)
  const nothing = { name, address, kind, state, member: null, version: null, leader: false }
  if (state !== 'up' || !lab.endpoints.includes(endpoint)) return nothing
  const client = createEtcdClient(endpoint, lab.tls)
  try {
    const { memberId, leader, version } = await client.status()
    const members = await client.members(false)
    const member = members.find(({ id }) => id === memberId)?.name ?? memberId
    return { ...nothing, member, version, leader: leader === memberId }
  } catch {
    return nothing
  } finally {
    client.close()
  }
}
