import { describe, jest } from '@jest/globals'
import type * as hosts from '../../activities/host/ssh/hosts.ts'
import type { Host } from '../../dsl/inventory/inventory.ts'
import { mapValues } from '../../dsl/util/json.ts'
import type * as labInventory from '../../lab/lab-inventory.ts'

// Repeats the tests for jobs, copies, routes to etcd and crashes with `transport: openssh` in their inventories.

/**
 * Hosts behind a bastion stay on ssh2, because some bastions in these tests disable forwarding, which `ssh` requires.
 * Hosts for which a test configures `ssh` itself keep that configuration.
 */
const isKept = (host: Host | undefined): boolean => (host?.ssh.via ?? host?.ssh.openssh) !== undefined

function overOpenSsh(host: Host): Host {
  if (isKept(host)) return host
  const { user, port, identity, knownHosts } = host.ssh
  return { ...host, ssh: { ...host.ssh, openssh: { config: '/dev/null', user, port, identity, knownHosts } } }
}

jest.mock('../../activities/host/ssh/hosts.ts', (): typeof hosts => {
  const actual = jest.requireActual<typeof hosts>('../../activities/host/ssh/hosts.ts')
  return {
    ...actual,
    createHosts(inventory, options) {
      const all = actual.createHosts(
        { ...inventory, hosts: mapValues(inventory.hosts, overOpenSsh) },
        options,
      )
      // With an empty configuration, `ssh` also treats a loopback address as this machine.
      const ownHost: typeof all.ownHost = (name, current) => ({
        ...all.ownHost(name, current),
        isWorkersMachine: !isKept(inventory.hosts[name]),
      })
      return { ...all, ownHost }
    },
  }
})

jest.mock('../../lab/lab-inventory.ts', (): typeof labInventory => {
  const actual = jest.requireActual<typeof labInventory>('../../lab/lab-inventory.ts')
  return {
    ...actual,
    labInventory: (lab) => {
      const text = actual.labInventory(lab)
      const changed = text.replace(/^( +)identity: /m, '$1transport: openssh\n$1config: /dev/null\n$&')
      if (changed === text) throw new Error('The inventory of the lab has no line for its key.')
      return changed
    },
  }
})

describe.each([
  'activities/host/ssh/job.full',
  'activities/host/ssh/streams.full',
  'activities/host/ssh/own-host.full',
  'activities/host/copy/copy.full',
  'test/campaign/cuts',
  'test/procedures/move',
])('over OpenSSH: %s', (file) => void jest.requireActual(`../../${file}.test.ts`))
