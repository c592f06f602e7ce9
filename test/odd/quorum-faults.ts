import type { Fault } from './entry.ts'
import {
  addMember,
  breakStart,
  changeAddresses,
  damageDatabase,
  fillDatabase,
  fillDisks,
  freeDisks,
  othersOf,
  restartWith,
  signal,
  smallQuota,
  stop,
  switchOff,
  switchOn,
  wipe,
} from './injections.ts'
import { hasMargin, hasMarginOfMachines, ownMachines, peerUrlsOf } from './setup.ts'
import { etcd, manual } from './sources.ts'

const restores = ['recover', 'restore-snapshot']

/** Faults that cause quorum loss. */
export const ofTheQuorum: readonly Fault[] = [
  {
    name: 'all-stopped',
    source: manual('op-guide/failures'),
    breaks: 'quorum',
    curedBy: [...restores, 'restore-survivor', 'restore-same-identity'],
    inject: (site) => site.onMembers(stop),
  },
  {
    name: 'power-loss',
    source: etcd(14749),
    breaks: 'quorum',
    fits: ({ size }) => size >= 2,
    curedBy: [...restores, 'restore-survivor', 'restore-same-identity'],
    cause: /invalid database|database is corrupted/i,
    inject: (site) => breakStart(site, site.majority, damageDatabase),
  },
  {
    name: 'majority-off',
    source: manual('op-guide/failures'),
    breaks: 'quorum',
    decides: ['boots'],
    fits: hasMarginOfMachines,
    curedBy: ['recover', 'restore-survivor', 'restore-same-identity'],
    inject: (site) => switchOff(site, site.majority),
    mend: switchOn,
  },
  {
    name: 'majority-frozen',
    decides: ['signals'],
    source: etcd(13527),
    breaks: 'quorum',
    curedBy: ['restore-survivor'],
    cause: /is suspended/,
    inject: (site) => site.onMembers(signal('STOP'), site.majority),
    mend: (site) => site.onMembers(`${signal('CONT')} || true`, site.majority),
  },
  {
    name: 'all-disks-full',
    source: etcd(5518),
    breaks: 'quorum',
    fits: ownMachines,
    cause: /no space|disk is full|full disk/i,
    inject: (site) => fillDisks(site, site.members),
    mend: freeDisks,
  },
  {
    name: 'addresses-changed',
    source: etcd(813),
    breaks: 'quorum',
    decides: ['client TLS', 'peer TLS', 'peer ports', 'listeners'],
    fits: (setup) => hasMarginOfMachines(setup) && !setup.ipv6,
    cause: /new addresses/,
    shape: (setup) =>
      Object.assign(setup, { clientTls: 'none', peerTls: 'none', peerListeners: () => ['0.0.0.0'] }),
    inject: changeAddresses,
  },
  {
    name: 'peers-on-loopback',
    source: etcd(9114),
    breaks: 'quorum',
    fits: hasMarginOfMachines,
    cause: /listen-peer-urls on \w+ is \S+127\.0\.0\.1/,
    inject: (site) =>
      restartWith(site, (place) => ({
        'listen-peer-urls': peerUrlsOf(site.setup, place, ['127.0.0.1']).join(','),
      })),
    mend: (site) => restartWith(site, () => ({})),
  },
  {
    name: 'peer-tls-switched-on',
    source: etcd(5393),
    breaks: 'quorum',
    decides: ['peer TLS'],
    fits: hasMargin,
    cause: /at http:.* is https:/,
    shape: (setup) => Object.assign(setup, { peerTls: 'none' }),
    inject: (site) =>
      restartWith(site, (place) => {
        const urls = peerUrlsOf({ ...site.setup, peerTls: 'auto' }, place, site.setup.peerListeners(place))
        return { 'listen-peer-urls': urls.join(','), 'peer-auto-tls': 'true' }
      }),
    mend: (site) => restartWith(site, () => ({})),
  },
  {
    name: 'two-of-four',
    source: etcd(5244),
    breaks: 'quorum',
    fits: ({ size }) => size === 3,
    curedBy: ['recover', 'restore-survivor'],
    async inject(site) {
      await addMember(site)
      await site.shell(site.victim, `${stop}; ${wipe}`)
      // After a restart, they respond only to their peers.
      if (site.pick % 2 === 1)
        await site.onMembers(`${stop}; systemctl start --no-block "$unit"`, othersOf(site))
    },
  },
  {
    name: 'all-data-lost',
    source: manual('op-guide/recovery'),
    breaks: 'quorum',
    destroys: true,
    curedBy: restores,
    inject: (site) => site.onMembers(`${stop}; ${wipe}`),
  },
  {
    name: 'lost-under-alarm',
    source: etcd(14497),
    breaks: 'quorum',
    decides: ['writes'],
    destroys: true,
    curedBy: restores,
    shape: smallQuota,
    async inject(site) {
      await fillDatabase(site)
      const { end, message } = await site.operator.run('etcd-backup', { cluster: site.lab.cluster })
      if (end !== 'done') throw new Error(`The backup under the alarm failed: ${message}`)
      await site.onMembers(`${stop}; ${wipe}`)
    },
  },
]
