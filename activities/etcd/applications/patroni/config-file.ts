import { isMap, isNode, isScalar, isSeq, parse, parseDocument, type YAMLSeq } from 'yaml'
import type { Edited } from '../../../../dsl/inventory/inventory-edit.ts'
import { isRecord, recordOf } from '../../../../dsl/util/json.ts'

/** Reads and edits Patroni's configuration file. Source: Patroni 4.1.6, `get_etcd_client` in patroni/dcs/etcd.py. */

/** Patroni parses with PyYAML, which implements YAML 1.1 and accepts repeated keys. */
const options = { version: '1.1', uniqueKeys: false, logLevel: 'error' } as const

/** The parser's message is dropped, because it can quote a password. */
function settingsIn(text: string) {
  try {
    return recordOf(parse(text, options))
  } catch {
    return undefined
  }
}

const wordOf = (value: unknown): string =>
  typeof value === 'string' || typeof value === 'number' ? String(value) : ''

type Settings = Readonly<Record<string, unknown>>

/** A later file adds to the mappings of an earlier one, and null removes a key. Source: `patch_config` in patroni/utils.py. */
const patched = (before: Settings, patch: Settings): Settings =>
  Object.fromEntries(
    Object.entries({ ...before, ...patch }).flatMap(([name, value]) => {
      const earlier = before[name]
      if (value === null) return []
      return [[name, isRecord(value) && isRecord(earlier) ? patched(earlier, value) : value]]
    }),
  )

/** Takes the texts of the files in the order in which Patroni reads them. Returns undefined if one is not valid YAML. */
export function patroniConfigIn(...texts: readonly string[]) {
  const each = texts.map(settingsIn).filter((one) => one !== undefined)
  if (each.length < texts.length) return undefined
  const all = each.reduce<Settings>(patched, {})
  const [api, database] = [recordOf(all['restapi']), recordOf(all['postgresql'])]
  const [apiAddress, databaseAddress] = [api, database].map((one) => wordOf(one['connect_address']))
  // Patroni tries the sections in alphabetical order. Source: `get_dcs` in patroni/dcs/__init__.py.
  const section = (['etcd', 'etcd3'] as const).find((name) => name in all)
  const etcd = recordOf(section && all[section])
  const group = wordOf(recordOf(all['citus'])['group'])
  const listed = [etcd['hosts'] ?? etcd['host']].flat().flatMap((one) => wordOf(one).split(','))
  const port = wordOf(etcd['port']) || '2379'
  return {
    section,
    name: wordOf(all['name']),
    /** The Citus group, or "". */
    group,
    apiUrl: apiAddress ? `${api['certfile'] ? 'https' : 'http'}://${apiAddress}/patroni` : '',
    databaseUrl: databaseAddress
      ? `postgres://${databaseAddress}/${wordOf(database['database']) || 'postgres'}`
      : '',
    dataDir: wordOf(database['data_dir']),
    /** The index of the file whose hosts are in effect; the last one if none has any. */
    hostsFile:
      ['hosts', 'host']
        .filter((name) => name in etcd)
        .map((name) => each.findLastIndex((one) => name in recordOf(section && one[section])))
        .concat(each.length - 1)[0] ?? 0,
    /** Undefined if the file does not name the scope. */
    prefix:
      all['scope'] === undefined
        ? undefined
        : `/${wordOf(all['namespace'] ?? 'service')}/${wordOf(all['scope'])}/${group}/`.replace(/\/+/g, '/'),
    hosts: listed
      .map((one) => one.trim())
      .filter(Boolean)
      .map((one) => (/:\d+$/.test(one) ? one : `${one}:${port}`)),
    protocol: wordOf(etcd['protocol']) || 'http',
    /** True if Patroni never asks etcd for its members. */
    usesProxies: Boolean(etcd['use_proxies']),
    /** The setting that takes precedence over the hosts. */
    instead: ['proxy', 'url', 'srv', 'discovery_srv', 'srv_domain'].find((name) => name in etcd),
  }
}

const hostOf = (url: string): string => url.replace(/^https?:\/\//, '')

/**
 * Sets the hosts to `urls`. `known` has the client URL of every host of the cluster. `merge` returns the configuration
 * with a given text for this file, if there are others.
 */
export function withEtcdHosts(
  text: string,
  urls: readonly string[],
  known: readonly string[],
  merge: (text: string) => ReturnType<typeof patroniConfigIn> = patroniConfigIn,
): Edited & { readonly note?: string | false } {
  const config = merge(text)
  if (!config) return { ok: false, message: 'it is not valid YAML' }
  const { section = 'etcd3', hosts, instead, usesProxies, protocol } = config
  if (instead)
    return { ok: true, text, note: `Patroni uses ${section}.${instead}, which you must keep up to date.` }
  if (usesProxies && !known.some((url) => hosts.includes(hostOf(url))))
    return { ok: true, text, note: 'Patroni connects through proxies, which you must keep up to date.' }
  const wanted = urls.map(hostOf)
  const note =
    urls.some((url) => !url.startsWith(`${protocol}:`)) &&
    `etcd does not serve ${protocol}. Change ${section}.protocol and restart Patroni.`
  if (wanted.toSorted().join() === hosts.toSorted().join()) return { ok: true, text, note }
  const edited = replaced(text, section, wanted)
  return merge(edited)?.hosts.toSorted().join() === wanted.toSorted().join()
    ? { ok: true, text: edited, note }
    : { ok: false, message: `it must set ${section}.hosts once, without an anchor or a merge key` }
}

/** Changes only the bytes of that entry, and keeps it a list or a string. */
function replaced(text: string, section: string, hosts: readonly string[]): string {
  const map = parseDocument(text, options).get(section)
  const entryOf = (name: string) =>
    isMap(map) ? map.items.find(({ key }) => isScalar(key) && key.value === name) : undefined
  const { key, value } = entryOf('hosts') ?? entryOf('host') ?? {}
  if (!isNode(key) || !isNode(value) || !key.range || !value.range || value.anchor) return text
  if (isSeq(value) && !value.flow) return withItems(text, value, hosts)
  const end = text.slice(0, value.range[1]).trimEnd().length
  const written = isSeq(value)
    ? `[${hosts.map((host) => JSON.stringify(host)).join(', ')}]`
    : JSON.stringify(hosts.join())
  return `${text.slice(0, key.range[0])}hosts: ${written}${text.slice(end)}`
}

/** Edits a block list line by line, so that the entries that stay keep their comments. New entries come first. */
function withItems(text: string, { items, range }: YAMLSeq, hosts: readonly string[]): string {
  const lines = text.split(/(?<=\n)/)
  const lineAt = (offset = 0) => text.slice(0, offset).split('\n').length - 1
  const entries = items.filter((item) => isScalar(item))
  for (const entry of entries) if (!hosts.includes(wordOf(entry.value))) lines[lineAt(entry.range?.[0])] = ''
  const indent = text.slice(0, range?.[0]).split('\n').at(-1) ?? ''
  const added = hosts
    .filter((host) => !entries.some(({ value }) => value === host))
    .map((host) => `${indent}- ${JSON.stringify(host)}${text.includes('\r\n') ? '\r\n' : '\n'}`)
  return lines.toSpliced(lineAt(range?.[0]), 0, ...added).join('')
}
