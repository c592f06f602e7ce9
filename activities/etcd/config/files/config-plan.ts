import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { ActionError, RefusedError } from '../../../common/failure.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { setElsewhere } from './as-run.ts'
import { formatOf, naming, readConfig, settingsFound, settingsIn, withSettings } from './config-file.ts'
import { movedUrls } from './listen-urls.ts'
import { hostOfPeer, readQuorumMembership } from '../../access/client/membership.ts'
import { initialClusterText, memberSettings } from './member-settings.ts'
import { movedMemberUrls } from './member-urls.ts'
import { readTlsSettings, findExistingFiles } from './certificates.ts'
import { carriedOver, isTlsPath, usesTls, renamedPath } from './model-settings.ts'
import { type Mounts, readMounts, pathSeen, refuseUnknownMounts, findTlsPaths } from './mounts.ts'
import { readOwnAddresses } from './own-addresses.ts'
import { withImageOf } from './pod-edit.ts'
import { readRunningSettings } from './running-etcd.ts'
import { readServiceSettings, readEffectiveSettings, withServiceTls } from './service-settings.ts'
import type { Found, SettingChanges, SettingValues } from '../formats/settings-text.ts'
import { isManifest, notWritten } from '../../access/managers/is-manifest.ts'
import type { Changes } from '../formats/changes.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { urlsIn } from '../formats/urls.ts'
import { mapValues } from '../../../../dsl/util/json.ts'
import { savedHost, type SavedSettings } from './saved-settings.ts'

/** The input of `etcd.config.write`. */
export interface ConfigAsked {
  readonly member: string
  readonly host: string
  readonly from?: string | undefined
  readonly saved?: SavedSettings | undefined
  readonly initialCluster?: string | undefined
  readonly state: 'new' | 'existing'
  readonly token?: string | undefined
  /** Values keyed by flag name. "" removes a setting. */
  readonly settings: Readonly<Record<string, string>>
}

/**
 * Returns the new text of a member's file, its format and its current text (`undefined` if there is no file).
 * Read-only.
 */
export async function planConfig(cluster: Cluster, asked: ConfigAsked, context: ActionContext) {
  const to = etcdHost({ cluster, host: asked.host }, context)
  const here = to.remote
  const [before, model, bind, mounts] = await Promise.all([
    readConfig(here, to.layout),
    readModel(to, asked),
    readOwnAddresses(here, to.layout.address),
    readMounts(here, to.layout),
  ])
  const start = startingText(before, to, model)
  const format = formatOf(to.layout, start.text)
  const own = naming(here, to.layout, () => settingsIn(format, start.text))
  const source = start.of ?? to
  if (mounts === undefined) await refuseUnknownMounts(source, own)
  const whole = before === undefined
  const copied = model
    ? await fromModel({ own: await withServiceTls(here, to.layout, own), model, to, bind, mounts, whole })
    : {}
  const settings = asChanges(asked.settings)
  const current = whole && model ? model.settings : own
  const move = { from: source.layout, to: to.layout, sameHost: source.name === to.name }
  const configured = movedMemberUrls(urlsIn(current.get('initial-advertise-peer-urls')), move, 'peerPort')
  const initialCluster =
    asked.initialCluster || (discovers(asked) ? undefined : await membershipText(to, asked, configured))
  const owned = memberSettings({
    member: asked.member,
    layout: to.layout,
    base: source.layout,
    current,
    mounts,
    state: asked.state,
    bind,
    initialCluster,
    token: asked.token || model?.settings.get('initial-cluster-token') || undefined,
  })
  const changes = { ...copied, ...owned, ...settings }
  const text = await editConfigText(to, { ...start, ...afterStop(to) }, changes)
  return { text: start.of ? await withOwnEtcdctl(text, start.of, to) : text, format, before }
}

/**
 * Rewrites the etcdctl variables that kubespray also stores in etcd's configuration file. When the file is copied, the
 * variables get the new host's name and address. A path is left unchanged if only the original path exists on the new
 * host.
 */
async function withOwnEtcdctl(text: string, from: EtcdHost, to: EtcdHost): Promise<string> {
  const values = /(?<=\bETCDCTL_\w+=["']?)[^\s"']+/g
  const renamed = (value: string) => renamedPath(value, from, to)
  const paths = (text.match(values) ?? []).filter(
    (value) => value.startsWith('/') && value !== renamed(value),
  )
  const there = await findExistingFiles(to.remote, [...paths, ...paths.map(renamed)])
  return text.replace(values, (value) =>
    there.has(value) && !there.has(renamed(value)) ? value : renamed(value),
  )
}

/** A recovery stops etcd before changing its configuration, so the flags of the running process are irrelevant. */
const afterStop = ({ context }: EtcdHost) => ({ stopped: context.quorum === 'lost' })

export const discovers = ({ settings }: Pick<ConfigAsked, 'settings'>): boolean =>
  Object.entries(settings).some(([flag, value]) => flag.startsWith('discovery') && value !== '')

/** Returns a host's file before and after a configuration change, and the previous settings. Read-only. */
export async function planSettings(host: EtcdHost, settings: Changes) {
  const { name, remote, layout } = host
  const former = await readConfig(remote, layout)
  if (former === undefined)
    throw notEditable(
      `Configuration file ${layout.config.path} not found on ${name}. Fix "config.path" in the inventory.`,
    )
  const known = naming(remote, layout, () => settingsIn(formatOf(layout, former), former))
  const text = await editConfigText(host, { text: former, ...afterStop(host) }, asChanges(settings))
  return { former, known, text }
}

const notEditable = (why: string) => new RefusedError(why, { precondition: 'config-editable' })

/**
 * Changes settings in the text of a host's file. Skips a setting if another source on the host already sets it to the
 * same value. Throws `RefusedError` if another source sets a different value and the conflict would prevent etcd from
 * starting.
 */
export async function editConfigText(
  { remote: host, layout }: EtcdHost,
  { text, of, stopped }: Start,
  changes: SettingChanges,
): Promise<string> {
  const [service, running] = await Promise.all([
    readServiceSettings(host, layout),
    stopped ? undefined : readRunningSettings(host, layout.dataDir),
  ])
  const format = formatOf(layout, text)
  const read = of ? new Map<string, Found>() : naming(host, layout, () => settingsFound(format, text))
  const way = format === 'yaml' ? 'file' : /^(unit|script|manifest)$/.test(format) ? 'flag' : 'variable'
  const { same, other } = setElsewhere(changes, way, read, new Map([...service, ...(running ?? [])]))
  if (other.length > 0)
    throw notEditable(
      `etcd on ${host.name} already gets ${other.join(', ')} ${way === 'flag' ? 'from its environment' : 'on its command line'}, and will refuse to start if ${layout.config.path} sets it too. Remove the conflicting setting from that source so that it is set only in ${layout.config.path}.`,
    )
  const without = Object.fromEntries(same.map((flag) => [flag, null]))
  return naming(host, layout, () => withSettings(format, text, { ...changes, ...without }))
}

/** Converts settings from an action's input, where "" removes a setting. */
export function asChanges(settings: Changes): SettingChanges {
  return mapValues(settings, (value) => (value === '' ? null : value))
}

interface Model {
  /** "" if the settings come from a backup. */
  readonly text: string
  readonly settings: SettingValues
  readonly of: EtcdHost
}

async function readModel(to: EtcdHost, { from, saved }: ConfigAsked): Promise<Model | undefined> {
  if (saved?.host)
    return { text: '', of: savedHost(saved, to), settings: new Map(Object.entries(saved.settings)) }
  if (!from) return undefined
  const of = etcdHost({ cluster: to.cluster, host: from }, to.context)
  const { name, remote: host, layout } = of
  const [text, elsewhere] = await Promise.all([
    readConfig(host, layout),
    from === to.name ? [] : readEffectiveSettings(host, layout),
  ])
  if (text === undefined)
    throw new ActionError(
      `${name} has no configuration file ${layout.config.path} to use as a template. Create it, or copy it from another member.`,
    )
  const written = naming(host, layout, () => settingsIn(formatOf(layout, text), text))
  return { text, of, settings: new Map([...elsewhere, ...(await withServiceTls(host, layout, written))]) }
}

interface Start {
  readonly text: string
  /** The host that the text came from, if it is not the target host. */
  readonly of?: EtcdHost
  /** True if the etcd currently running on the host will be stopped first. */
  readonly stopped?: boolean
}

/**
 * Returns the text to start from: the host's own file, the template member's file if it has the same format, or an
 * empty string.
 */
function startingText(own: string | undefined, { name, layout }: EtcdHost, model: Model | undefined): Start {
  const { format, path } = layout.config
  const isModelPod = model !== undefined && isManifest(model.text)
  if (own !== undefined)
    return { text: format === 'manifest' && isModelPod ? withImageOf(own, model.text) : own }
  if (format !== 'manifest' && isModelPod)
    throw notEditable(`${model.of.layout.config.path} on ${model.of.name}: ${notWritten}`)
  if (format !== 'manifest' && path.startsWith(kubeletFolder))
    throw notEditable(
      `${path} on ${name} is in the kubelet's static pod directory. Set "config" to a different path in the inventory.`,
    )
  if (model?.text && model.of.layout.config.format === format) return { text: model.text, of: model.of }
  if (format === 'environment' || format === 'yaml') return { text: '', ...(model && { of: model.of }) }
  const kind = { unit: 'systemd unit', script: 'start script', manifest: 'manifest' }[format]
  throw notEditable(
    `There is no ${kind} ${path} on ${name}, and none on ${model?.of.name ?? 'another host'} to use as a template. Create one that starts etcd${format === 'manifest' ? ', for example with kubeadm init phase etcd local' : ''}.`,
  )
}

/** Source: kubeadm, `KubeletConfiguration.staticPodPath`. */
const kubeletFolder = '/etc/kubernetes/manifests/'

interface Copying {
  readonly own: SettingValues
  readonly model: Model
  readonly to: EtcdHost
  /** The IP addresses to listen on, if the inventory identifies the host by a DNS name. */
  readonly bind: readonly string[]
  readonly mounts: Mounts | undefined
  /** True if the host has no file of its own, so all settings come from the template. */
  readonly whole: boolean
}

/** Returns the settings to take from the template, adapted to the host's paths and addresses. */
async function fromModel(copying: Copying): Promise<SettingChanges> {
  const { own, model, to, bind, whole } = copying
  const copied = [...(whole ? model.settings : carriedOver(own, model.settings, to.layout))]
  const tls = usesTls(to.layout, model.settings) ? await tlsFromModel(copying) : new Map<string, string>()
  return Object.fromEntries(
    copied.map(([flag, value]) => {
      if (value === null) return [flag, null]
      const path = tls.get(flag)
      if (path !== undefined) return [flag, path]
      if (flag.startsWith('listen-'))
        return [flag, movedUrls(value, { from: model.of.layout, to: to.layout, bind }).join(',') || null]
      const namesHost = /^(log-outputs|host-whitelist|.*-instance-id)$/.test(flag)
      return [flag, namesHost ? renamedPath(value, model.of, to) : value]
    }),
  )
}

/** Looks up the TLS files by their host paths and returns the paths that etcd sees, which differ in a container. */
async function tlsFromModel({ own, model, to, mounts, whole }: Copying) {
  const from = model.of
  const [ownFiles, modelFiles] = await Promise.all([
    whole ? undefined : findTlsPaths(to.remote, to.layout, own),
    findTlsPaths(from.remote, from.layout, model.settings),
  ])
  const settings = await readTlsSettings(to.remote, { own: ownFiles, model: modelFiles, from, to })
  return new Map(
    [...settings].map(([flag, value]) => [flag, isTlsPath(flag) ? pathSeen(mounts, value) : value]),
  )
}

export const noMembers = (host: string): string =>
  `etcd.config.write on ${host} needs the member list of the new cluster. Set "initialCluster", or configure a discovery service in "settings".`

/**
 * Returns the initial cluster: the current membership, with this member on its new host. If the member is not in the
 * membership, its peer URLs come from `configured`.
 */
async function membershipText(to: EtcdHost, { member, state }: ConfigAsked, configured: readonly string[]) {
  const { name: host, cluster, context } = to
  if (state === 'new') throw new RefusedError(noMembers(host), { precondition: 'initial-cluster-given' })
  const others = Object.entries(cluster.members).flatMap(([name, on]) => (name === member ? [] : on))
  if (others.length === 0) return initialClusterText({ [member]: configured })
  const { signal } = context
  const { members } = await readQuorumMembership(context.cluster(cluster.name), others, { signal })
  const peers = members
    .filter(({ name }) => name !== '' && name !== member)
    .map(({ name, peerUrls }) => [name, peerUrls])
  const entry =
    members.find(({ name }) => name === member) ??
    members.find((each) => each.name === '' && hostOfPeer(cluster, each) === host)
  const now = (entry && hostOfPeer(cluster, entry)) ?? cluster.members[member] ?? host
  const move = { from: layoutOn(cluster, now), to: to.layout, sameHost: now === host }
  const own = entry ? movedMemberUrls(entry.peerUrls, move, 'peerPort') : configured
  return initialClusterText({ ...Object.fromEntries(peers), [member]: own })
}
