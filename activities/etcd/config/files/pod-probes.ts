import { isLoopback, bareAddress } from '../../../../dsl/util/address.ts'
import { childOf, itemsOf, stringIn, type YamlNode } from '../../../../dsl/yaml/yaml-node.ts'
import { ActionError } from '../../../common/failure.ts'
import { isEverywhere, parseUrl, urlsIn, type Url } from '../formats/urls.ts'
import type { FoundSettings } from '../formats/settings-text.ts'

/** A manifest value that must change. */
interface Replacement {
  readonly node: YamlNode
  readonly value: string | number
}

interface Listener extends Url {
  readonly flag: string
  /** True if the listener does not require a client certificate. The kubelet's probes cannot present one. */
  readonly open: boolean
}

/**
 * Returns the changes that keep the HTTP probes of etcd's container pointing at their listener when the settings
 * change. Throws `ActionError` if that is impossible, because the kubelet kills a container whose probe fails.
 * Since 1.34, kubeadm's probes refer to a named container port instead of a number.
 * Source: kubernetes 1.36, `GetEtcdPodSpec` in cmd/kubeadm/app/phases/etcd/local.go, `ResolveContainerPort` in
 * pkg/probe/util.go, and `NewRequestForHTTPGetAction` in pkg/probe/http/request.go.
 */
export function probeChanges(
  container: YamlNode | undefined,
  before: FoundSettings,
  after: FoundSettings,
): readonly Replacement[] {
  const all = ['livenessProbe', 'readinessProbe', 'startupProbe'].flatMap((name) => {
    const probe = childOf(childOf(container, name), 'httpGet')
    const ports = portNodes(container, childOf(probe, 'port'))
    const asks = {
      scheme: stringIn(probe, 'scheme')?.toLowerCase() ?? 'http',
      // "" means the node's address.
      address: stringIn(probe, 'host') ?? '',
      port: Number(ports[0]?.kind === 'scalar' ? ports[0].value : undefined),
    }
    const { scheme, address, port } = followed(name, asks, before, after)
    const change = (key: string, value: string): Replacement => {
      const node = childOf(probe, key)
      if (node !== undefined) return { node, value }
      throw new ActionError(
        `With these settings, the pod's ${name} needs ${key}: ${value}, but it has no ${key} field. Add ${key} to the manifest with its current value first.`,
      )
    }
    return [
      ...(scheme === asks.scheme ? [] : [change('scheme', scheme.toUpperCase())]),
      ...(address === asks.address ? [] : [change('host', address)]),
      ...(Object.is(port, asks.port) ? [] : ports.map((node) => ({ node, value: port }))),
    ]
  })
  return [...new Map(all.map((one) => [one.node, one])).values()]
}

/** Returns the nodes that hold a probe's port number. With host networking, hostPort must equal containerPort. */
function portNodes(container: YamlNode | undefined, port: YamlNode | undefined): readonly YamlNode[] {
  if (port?.kind !== 'scalar') return []
  const named = itemsOf(childOf(container, 'ports')).find((one) => stringIn(one, 'name') === port.value)
  return named ? ['containerPort', 'hostPort'].flatMap((key) => childOf(named, key) ?? []) : [port]
}

/** Returns the address that a probe must target after the change. A probe that does not target etcd is left alone. */
function followed(name: string, asks: Url, before: FoundSettings, after: FoundSettings): Url {
  const former = listenersOf(before).find((one) => serves(one, asks))
  if (former === undefined) return asks
  const [ownBefore, ownAfter] = [before, after].map((one) => urlsOf(one, 'advertise-client-urls')[0]?.address)
  const isOwn = bareAddress(asks.address) === ownBefore && !isLoopback(asks.address)
  const moved = { ...asks, address: isOwn ? (ownAfter ?? asks.address) : asks.address }
  const usable = listenersOf(after).filter(({ open }) => open || !former.open)
  const alike = usable.filter(({ flag }) => flag === former.flag)
  const next =
    usable.find((one) => serves(one, moved)) ??
    alike.find(({ port }) => port === asks.port) ??
    alike[0] ??
    usable[0]
  if (next === undefined)
    throw new ActionError(
      `The pod's ${name} uses port ${asks.port} from ${former.flag}. With these settings, etcd has no listener that the kubelet can probe without a client certificate, so the kubelet would keep killing etcd. Keep an http URL in listen-metrics-urls.`,
    )
  const { scheme, port } = next
  return { scheme, port, address: serves(next, { ...moved, port }) ? moved.address : next.address }
}

function serves({ address, port }: Listener, asks: Url): boolean {
  if (port !== asks.port) return false
  if (isEverywhere(address)) return true
  const numeric = (name: string) => (name === 'localhost' ? '127.0.0.1' : name)
  return asks.address === '' ? !isLoopback(address) : numeric(address) === numeric(bareAddress(asks.address))
}

/**
 * Returns the listeners that serve /health, /livez and /readyz. Source: etcd, `serveMetrics` in server/embed/etcd.go.
 */
function listenersOf(settings: FoundSettings): readonly Listener[] {
  const has = (flag: string) => !['', 'false'].includes(settings.get(flag)?.value ?? '')
  const asksCertificate = has('client-cert-auth') || has('trusted-ca-file')
  const clients = has('listen-client-http-urls') ? 'listen-client-http-urls' : 'listen-client-urls'
  return ['listen-metrics-urls', clients].flatMap((flag) =>
    urlsOf(settings, flag).map((url) => ({ ...url, flag, open: url.scheme === 'http' || !asksCertificate })),
  )
}

const urlsOf = (settings: FoundSettings, flag: string): readonly Url[] =>
  urlsIn(settings.get(flag)?.value).flatMap((url) => parseUrl(url) ?? [])
