import { join } from 'node:path'
import { stringify } from 'yaml'
import { clientUrlsOf, peerUrlsOf, type Place, type Setup } from './setup.ts'

/** Generates the files of a setup, as its installer and operator would write them. */

type Settings = Readonly<Record<string, string>>

/** Returns the etcd settings of a host, keyed by flag. A spare only gets those that are not specific to a member. */
export function settingsOf(setup: Setup, place: Place, places: readonly Place[]): Settings {
  const common = {
    'data-dir': place.dataDir,
    ...(place.walDir !== undefined && { 'wal-dir': place.walDir }),
    ...tlsSettings(setup, place),
    ...Object.fromEntries(setup.settings.flatMap((more) => Object.entries(more(place)))),
  }
  if (place.member === undefined) return common
  const peers = places.flatMap((each) =>
    each.member === undefined ? [] : peerUrlsOf(setup, each).map((url) => `${each.member}=${url}`),
  )
  return {
    name: place.member,
    'listen-peer-urls': peerUrlsOf(setup, place, setup.peerListeners(place)).join(','),
    'listen-client-urls': clientUrlsOf(setup, place, setup.clientListeners(place)).join(','),
    'initial-advertise-peer-urls': peerUrlsOf(setup, place).join(','),
    'advertise-client-urls': clientUrlsOf(setup, place).join(','),
    'initial-cluster': peers.join(','),
    'initial-cluster-state': 'new',
    'initial-cluster-token': 'odd',
    ...common,
  }
}

function tlsSettings({ clientTls, peerTls, pki }: Setup, { host }: Place): Settings {
  const { ca, cert, key, peerCert, peerKey } = pki(host)
  return {
    ...(clientTls !== 'none' && { 'cert-file': cert, 'key-file': key }),
    ...(clientTls === 'mutual' && { 'trusted-ca-file': ca, 'client-cert-auth': 'true' }),
    ...(peerTls === 'auto' && { 'peer-auto-tls': 'true' }),
    ...(peerTls === 'mutual' && {
      'peer-cert-file': peerCert,
      'peer-key-file': peerKey,
      'peer-trusted-ca-file': ca,
      'peer-client-cert-auth': 'true',
    }),
  }
}

/** Returns the unit file and configuration file of a host, keyed by path. */
export function filesOf(setup: Setup, place: Place, settings: Settings): Record<string, string> {
  const { format, user, service } = setup
  const program = `${setup.binDir}/etcd`
  const flags = Object.entries(settings).map(([flag, value]) =>
    value === 'true' ? `--${flag}` : value === 'false' ? `--${flag}=false` : `--${flag} ${value}`,
  )
  const start = {
    unit: [`ExecStart=${[program, ...flags].join(' \\\n  ')}`],
    yaml: [`ExecStart=${program} --config-file ${place.configPath}`],
    environment: [`EnvironmentFile=${place.configPath}`, `ExecStart=${setup.execStart(program)}`],
    quoted: [`EnvironmentFile=-${place.configPath}`, `ExecStart=${setup.execStart(program)}`],
  }[format]
  const unit = [
    '[Unit]',
    'Description=etcd',
    'After=network-online.target',
    'Wants=network-online.target',
    '',
    '[Service]',
    'Type=notify',
    `User=${user}`,
    'Restart=on-failure',
    'RestartSec=5',
    ...service,
    ...start,
    '',
    '[Install]',
    'WantedBy=multi-user.target',
    '',
  ]
  return {
    [`${setup.unitDirectory}/${place.unit}`]: unit.join('\n'),
    ...(format !== 'unit' && {
      [place.configPath]: format === 'yaml' ? yamlOf(settings) : variablesOf(settings, format === 'quoted'),
    }),
  }
}

function variablesOf(settings: Settings, quoted: boolean): string {
  const line = ([flag, value]: [string, string]): string =>
    `ETCD_${flag.replaceAll('-', '_').toUpperCase()}=${quoted ? `"${value}"` : value}\n`
  return Object.entries(settings).map(line).join('')
}

/** Formats settings as YAML, where TLS settings have their own sections. Source: etcd, etcd.conf.yml.sample. */
function yamlOf(settings: Settings): string {
  const top: Record<string, unknown> = {}
  const sections = { client: {} as Record<string, unknown>, peer: {} as Record<string, unknown> }
  for (const [flag, text] of Object.entries(settings)) {
    const value: unknown =
      /^(true|false|\d+)$/.test(text) && !/retention/.test(flag) ? JSON.parse(text) : text
    const [, peer, name] = /^(peer-)?(.*-file|client-cert-auth|auto-tls)$/.exec(flag) ?? []
    if (name === undefined) top[flag] = value
    else sections[peer === undefined ? 'client' : 'peer'][name] = value
  }
  const all = {
    ...top,
    'client-transport-security': sections.client,
    'peer-transport-security': sections.peer,
  }
  return stringify(all, { version: '1.1', lineWidth: 0 })
}

export interface InventoryParts {
  readonly cluster: string
  /** The lab's directory. */
  readonly directory: string
  readonly bastionAddress: string | undefined
}

export function inventoryOf(setup: Setup, places: readonly Place[], parts: InventoryParts): string {
  const { cluster, directory, bastionAddress } = parts
  const { user, port } = setup.ssh
  const file = (path: string): string => join(directory, path)
  const layout = (place: Place) => ({
    clientPort: place.clientPort,
    peerPort: place.peerPort,
    dataDir: place.dataDir,
    ...(place.walDir !== undefined && { walDir: place.walDir }),
    service: { manager: 'systemd', unit: place.unit },
    config: { format: setup.format === 'quoted' ? 'environment' : setup.format, path: place.configPath },
  })
  const host = (place: Place) => ({
    address: place.address,
    ssh: { user, port, sudo: user !== 'root', ...(bastionAddress !== undefined && { via: 'bastion' }) },
    etcd: layout(place),
  })
  const certificate = { cert: file('pki/client.crt'), key: file('pki/client.key') }
  return stringify({
    inventory: 1,
    defaults: {
      ssh: { user: 'ops', identity: file('ssh/id_ed25519'), knownHosts: file('ssh/known_hosts') },
      etcd: {
        scheme: setup.clientTls === 'none' ? 'http' : 'https',
        binDir: setup.binDir,
        versionsDir: '/opt/etcd',
      },
    },
    hosts: {
      ...(bastionAddress !== undefined && { bastion: { address: bastionAddress } }),
      ...Object.fromEntries(places.map((place) => [place.host, host(place)])),
    },
    clusters: {
      [cluster]: {
        members: Object.fromEntries(places.flatMap(({ member, host }) => (member ? [[member, host]] : []))),
        spares: places.filter(({ member }) => member === undefined).map(({ host }) => host),
        ...(setup.clientTls !== 'none' && {
          tls: { ca: file('pki/ca.crt'), ...(setup.clientTls === 'mutual' && certificate) },
        }),
        ...(setup.auth === 'password' && { auth: { user: 'root', password: `file:${file('password')}` } }),
        binaries: file('binaries'),
      },
    },
  })
}
