import type { Fault } from './entry.ts'
import {
  addMember,
  breakStart,
  certificatesOf,
  cut,
  damageDatabase,
  fillDatabase,
  fillDisks,
  freeDisks,
  othersOf,
  overwrite,
  restoreAlone,
  signal,
  smallQuota,
  stop,
  switchOff,
  switchOn,
  terminate,
  wipe,
} from './injections.ts'
import { mountData } from './oddities.ts'
import { ofTheQuorum } from './quorum-faults.ts'
import { hasMargin, hasMarginOfMachines } from './setup.ts'
import { etcd, github, manual } from './sources.ts'

const replacements = ['replace', 'replace-in-place', 'remove']

const ofOneMember: readonly Fault[] = [
  {
    name: 'member-stopped',
    source: manual('op-guide/failures'),
    breaks: 'member',
    fits: hasMargin,
    curedBy: replacements,
    inject: (site) => site.shell(site.victim, stop),
  },
  {
    name: 'member-frozen',
    decides: ['signals'],
    source: etcd(13527),
    breaks: 'member',
    fits: hasMargin,
    cause: /is suspended/,
    inject: (site) => site.shell(site.victim, signal('STOP')),
    mend: (site) => site.shell(site.victim, signal('CONT')),
  },
  {
    name: 'host-off',
    source: manual('op-guide/failures'),
    breaks: 'member',
    decides: ['boots'],
    fits: hasMarginOfMachines,
    curedBy: ['replace', 'remove'],
    inject: (site) => switchOff(site, [site.victim]),
    mend: switchOn,
  },
  {
    name: 'damaged-log',
    source: etcd(11220),
    breaks: 'member',
    fits: hasMargin,
    curedBy: replacements,
    cause: /crc|log or a snapshot file is corrupted|wal/i,
    inject: (site) =>
      breakStart(
        site,
        [site.victim],
        overwrite('"$(ls "$wal"/*.wal | tail -n 1)"', 'bs=1 seek=120 count=400'),
      ),
  },
  {
    name: 'damaged-database',
    source: etcd(11949),
    breaks: 'member',
    fits: hasMargin,
    curedBy: replacements,
    cause: /invalid database|database is corrupted/i,
    inject: (site) => breakStart(site, [site.victim], damageDatabase),
  },
  {
    name: 'data-deleted',
    source: etcd(2780),
    breaks: 'member',
    fits: hasMargin,
    curedBy: replacements,
    cause: /bootstrapped|tocommit|no data/i,
    inject: (site) => breakStart(site, [site.victim], wipe),
  },
  {
    name: 'data-owned-by-root',
    source: github('rancher/rke2', 6466),
    breaks: 'member',
    fits: (setup) => hasMargin(setup) && setup.user !== 'root',
    curedBy: replacements,
    cause: /does not have permission/,
    inject: (site) => breakStart(site, [site.victim], 'chown -R root:root "$data/" "$wal/"'),
  },
  {
    name: 'old-data-put-back',
    source: etcd(13509),
    breaks: 'member',
    fits: hasMargin,
    curedBy: replacements,
    cause: /is missing entries/,
    async inject(site) {
      const copy = 'mkdir /root/old; cp -a "$data/member" /root/old/; cp -a "$wal" /root/old/wal'
      await site.shell(site.victim, `${stop}; ${copy}; systemctl start "$unit"`)
      await site.witness.writeSome(3)
      await site.witness.until(
        'the member to have the writes',
        ({ serving }) => serving.length === site.setup.size,
      )
      const putBack = 'cp -a /root/old/member "$data/"; [ -e "$wal" ] || cp -a /root/old/wal "$wal"'
      await breakStart(site, [site.victim], `${wipe}; ${putBack}`)
    },
  },
  {
    name: 'restored-alone',
    source: github('etcd-io/website', 671),
    breaks: 'member',
    fits: hasMargin,
    curedBy: ['replace', 'replace-in-place'],
    cause: /(another|other|different) cluster|standalone cluster/i,
    inject: (site) => restoreAlone(site, [site.victim]),
  },
  {
    name: 'removed-by-hand',
    source: etcd(2676),
    breaks: 'member',
    fits: hasMargin,
    curedBy: ['remove'],
    cause: /removed/i,
    async inject(site) {
      const { listed } = await site.witness.until('the membership', (sight) => sight.listed.length > 0)
      const id = listed.find(({ name }) => name === site.victim.member)?.id ?? ''
      await site.witness.insist(site.member(1), 'member', 'remove', BigInt(id).toString(16))
    },
  },
  {
    name: 'disk-full',
    source: github('Azure/acs-engine', 382),
    breaks: 'member',
    fits: hasMarginOfMachines,
    cause: /no space|disk is full|full disk/i,
    inject: (site) => fillDisks(site, [site.victim]),
    mend: freeDisks,
  },
  {
    name: 'certificate-directory-closed',
    source: github('openshift/openshift-ansible', 10289),
    breaks: 'member',
    decides: ['client TLS'],
    fits: (setup) => hasMarginOfMachines(setup) && setup.user !== 'root',
    cause: /cannot traverse the directory \/etc\//,
    inject: (site) => breakStart(site, [site.victim], `chmod 700 ${certificatesOf(site)}`),
    mend: (site) => site.shell(site.victim, `chmod 755 ${certificatesOf(site)}`),
  },
  {
    name: 'out-of-descriptors',
    source: etcd(12603),
    breaks: 'member',
    fits: hasMargin,
    cause: /of 256 files open/,
    // etcd closes idle connections that have not started a TLS handshake.
    decides: ['client TLS'],
    shape: (setup) => Object.assign(setup, { clientTls: 'none' }).service.push('LimitNOFILE=256'),
    async inject(site) {
      const { address, clientPort } = site.victim
      const hold = `for _ in $(seq 120); do exec {file}<>/dev/tcp/${address}/${clientPort}; done; sleep 900`
      await site.shell(
        site.victim,
        `systemd-run --quiet --expand-environment=no --unit=clients bash -c '${hold}'`,
      )
    },
    mend: (site) => site.shell(site.victim, 'systemctl stop clients'),
  },
  {
    name: 'disk-not-mounted',
    source: github('Azure/aks-engine', 1515),
    breaks: 'member',
    decides: ['mount'],
    fits: hasMargin,
    cause: /is not mounted on/,
    shape: (setup) => setup.scripts.push(mountData),
    inject: (site) => site.shell(site.victim, `${stop}; umount "$data"`),
    mend: (site) =>
      site.shell(site.victim, 'systemctl start "$(systemd-escape --path --suffix=mount "$data")"'),
  },
  {
    name: 'data-dir-not-set',
    source: etcd(11925),
    breaks: 'member',
    decides: ['configuration', 'command', 'data directory', 'user'],
    fits: hasMargin,
    cause: /sets data-dir to nothing/,
    inject: (site) => breakStart(site, [site.victim], `sed -i 's/^ETCD_DATA_DIR/#&/' "$config"`),
    mend: (site) => site.shell(site.victim, `sed -i 's/^#ETCD_DATA_DIR/ETCD_DATA_DIR/' "$config"`),
  },
  {
    name: 'peers-dropped',
    source: etcd(9563),
    breaks: 'member',
    fits: hasMarginOfMachines,
    ...cut('drop', ['input', 'output']),
  },
  {
    name: 'peers-rejected',
    source: github('kubernetes-sigs/kubespray', 2767),
    breaks: 'member',
    fits: hasMarginOfMachines,
    ...cut('reject with tcp reset', ['input']),
  },
  {
    name: 'one-way-cut',
    source: github('spatiumddi/spatiumddi', 593),
    breaks: 'any',
    fits: hasMarginOfMachines,
    inject: (site) =>
      site.filter(site.victim, 'fault', {
        input: `iifname != lo tcp dport { ${site.setup.peerPorts.join(', ')} } drop`,
      }),
    mend: (site) => site.shell(site.victim, 'nft delete table inet fault'),
  },
]

const troubles: readonly Fault[] = [
  {
    name: 'added-never-started',
    source: etcd(3505),
    breaks: 'trouble',
    fits: ({ size }) => size >= 2,
    cause: /never started|not started/i,
    inject: (site) => addMember(site),
  },
  {
    name: 'learner-never-started',
    source: github('gardener/etcd-backup-restore', 847),
    breaks: 'trouble',
    cause: /never started|not started|learner/i,
    inject: (site) => addMember(site, '--learner'),
  },
  {
    name: 'each-restored-alone',
    source: etcd(13093),
    breaks: 'any',
    fits: ({ size }) => size === 2 || size === 3,
    cause: /separate clusters/,
    inject: (site) => restoreAlone(site, othersOf(site), site.members),
    mend: (site) => site.onMembers(stop, othersOf(site)),
  },
  {
    name: 'database-full',
    source: manual('op-guide/maintenance'),
    breaks: 'trouble',
    decides: ['writes'],
    curedBy: ['maintenance', 'backup'],
    cause: /NOSPACE/,
    shape: smallQuota,
    inject: fillDatabase,
  },
  {
    name: 'force-new-cluster-left',
    source: etcd(8169),
    breaks: 'trouble',
    curedBy: ['backup'],
    cause: /force.new.cluster/i,
    inject: (site) => site.configure(site.victim, { 'force-new-cluster': 'true' }),
    mend: (site) =>
      site.shell(site.victim, `sed -i '/force.new.cluster/Id' "$config"; systemctl daemon-reload`),
    // The setting is harmless on a host that the member has left.
    remains: async (site) =>
      (await site.shell(
        site.victim,
        `! systemctl is-active --quiet "$unit" || grep -i '^[^#]*force.new.cluster' "$config" | grep -v false || true`,
      )) !== '',
  },
  {
    name: 'deleted-while-running',
    source: etcd(14252),
    breaks: 'trouble',
    fits: hasMargin,
    cause: /deleted while (the member|etcd) was running/,
    inject: (site) => site.shell(site.victim, 'rm "$wal"/*.wal'),
    remains: async (site) =>
      (await site.shell(
        site.victim,
        '! systemctl is-active --quiet "$unit" || ls "$wal"/*.wal >/dev/null || echo gone',
      )) !== '',
  },
  {
    name: 'closed-on-the-spare',
    source: etcd(3780),
    breaks: 'trouble',
    decides: ['data directory', 'mount', 'user', 'machines'],
    shape: (setup) => (setup.dataDir = '/var/lib/apps/etcd'),
    inject: (site) => site.shell(site.spare(), 'chmod 700 /var/lib/apps'),
  },
  {
    name: 'started-by-hand',
    source: etcd(5688),
    breaks: 'trouble',
    decides: ['configuration', 'command'],
    curedBy: ['backup'],
    cause: /possibly after a manual start/,
    inject: (site) =>
      site.shell(
        site.victim,
        `${stop}; systemd-run --quiet --unit=by-hand --uid="$user" -p EnvironmentFile="$config" ${site.setup.binDir}/etcd`,
      ),
    mend: (site) => site.shell(site.victim, 'systemctl stop by-hand; systemctl start "$unit"'),
    remains: async (site) =>
      (await site.shell(site.victim, 'systemctl is-active by-hand || true')) === 'active',
  },
  {
    name: 'password-not-in-inventory',
    source: manual('op-guide/authentication/authentication'),
    breaks: 'trouble',
    decides: ['access control'],
    cause: /auth/i,
    shape: (setup) => (setup.auth = 'password'),
    inject: async (site) => site.writeInventory({ ...site.setup, auth: 'none' }),
    mend: async (site) => site.writeInventory(),
    remains: async ({ operator }) => !operator.inventoryText().includes('password'),
  },
]

const terminatedRuns: readonly Fault[] = [
  {
    name: 'move-terminated',
    source: 'docs/how-to/run.md, "In the Temporal UI"',
    breaks: 'any',
    fits: hasMargin,
    inject: (site) =>
      terminate(site, 'etcd-migrate-node', {
        member: site.victim.member,
        to: site.spare().host,
        stable: '1s',
      }),
  },
  {
    name: 'replacement-terminated',
    source: 'docs/how-to/run.md, "In the Temporal UI"',
    breaks: 'any',
    inject: (site) =>
      terminate(site, 'etcd-replace-member', {
        member: site.victim.member,
        to: site.spare().host,
        stable: '1s',
      }),
  },
  {
    name: 'upgrade-terminated',
    source: manual('upgrades/upgrade_3_5'),
    breaks: 'any',
    decides: ['version', 'machines', 'new version'],
    fits: hasMargin,
    shape: (setup) => Object.assign(setup, { version: '3.5', moreVersions: ['3.6'] }),
    inject: (site) => terminate(site, 'etcd-rolling-upgrade', { version: site.lab.versions[1], soak: '1s' }),
  },
]

export const faults: readonly Fault[] = [...ofOneMember, ...troubles, ...ofTheQuorum, ...terminatedRuns]
