import { expect, test } from '@jest/globals'
import { whyOutsideBackups } from './confinement.ts'

const inventory = {
  hosts: { h1: { workDir: '/var/lib/quorate' }, vault: { workDir: '/srv/q' } },
  clusters: {
    prod: {
      backup: {
        places: [
          { host: 'vault', directory: '/backups/' },
          { directory: '/local' },
          { host: '@offsite', directory: 'etcd' },
          { host: '@whole', directory: '' },
        ],
      },
    },
    other: { backup: { places: [{ host: 'vault', directory: '/theirs' }] } },
  },
} as never

test.each([
  [{ cluster: 'prod' }, true],
  [{ host: 'vault', path: '/backups/prod-1.db' }, true],
  [{ host: 'h1', path: '/local/prod-1.db' }, true],
  [{ host: 'h1', path: '/var/lib/quorate/backups/prod-1.db' }, true],
  [{ host: 'h1', path: '/var/lib/quorate/restore/key.h1/snapshot.db' }, true],
  [{ host: '@offsite', path: 'etcd/prod-1.db' }, true],
  [{ host: '@whole', path: 'prod-1.db' }, true],
  [{ point: { host: 'vault', path: '/backups/a.db', changesHost: '', changesPath: '' } }, true],
  [{ host: 'h1', path: '/backups/prod-1.db' }, false],
  [{ host: 'vault', path: '/theirs/other-1.db' }, false],
  [{ host: 'vault', path: '/backups-old/a.db' }, false],
  [{ host: 'vault', path: '/backups/../etc/shadow' }, false],
  [{ host: 'h1', path: '/var/lib/quorate/jobs/a/out' }, false],
  [{ host: 'h1', path: '.ssh/id_ed25519' }, false],
  [{ host: '@worker', path: '/local/a.db' }, false],
  [{ host: '@worker', path: '/state/worker-backups/a.db' }, true],
  [{ host: '@worker', path: '/state/worker-backups/../owner.pem' }, false],
  [{ host: '@worker', path: '/state/owner.pem' }, false],
  [{ host: '@offsite', path: 'else/a.db' }, false],
  [{ path: '/backups/a.db' }, false],
  [{ point: { host: 'vault', path: '/backups/a.db', changesHost: 'h1', changesPath: '/etc' } }, false],
])('an unsigned run may use %j: %s', (input, isAllowed) => {
  expect(whyOutsideBackups(input, ['prod'], inventory, '/state') === undefined).toBe(isAllowed)
})
