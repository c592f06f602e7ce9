import type { Command } from '../command.ts'
import { teamFlags } from '../files/starter-policy.ts'

const { backups: _backups, ...peopleFlags } = teamFlags

const install: Command = {
  name: 'install',
  usage: '--inventory FILE --url URL --operators NAMES --issuer URL --client-id ID [--helm DIR]',
  summary: 'set up Quorate for production, with systemd or Helm',
  details: `Sets up a worker, the console, Temporal, its UI and a TLS proxy, each with its own user and keys, and a policy, Postgres
roles and schedules. Run it as root. See \`quorate docs install\`.

It remembers its answers and keeps existing files. Repeat it to add an operator or a service, or to renew certificates.`,
  flags: {
    inventory: { value: 'FILE', help: 'the inventory, which is copied with its keys' },
    url: { value: 'URL', help: "the console's address, such as https://quorate.example.org" },
    ...peopleFlags,
    issuer: { value: 'URL', help: 'the OpenID Connect provider' },
    'client-id': { value: 'ID', help: "the console's client ID" },
    'client-secret-file': { value: 'FILE', help: "a file with the console's client secret" },
    ca: { value: 'FILE', help: 'the certificate of a private CA for the provider and Postgres' },
    with: { multiple: true, value: 'SERVICE', help: 'also set up alerts, matrix or slack' },
    postgres: {
      value: 'URL',
      help: "an administrator's URL, without the password (default: the local server)",
    },
    helm: { value: 'DIR', help: "write the chart's values and the keys to this directory instead" },
    restore: { value: 'DIR', help: 'restore audit.dump and schedules.json from this directory' },
  },
  run: async (invocation) => (await import('../install/install.ts')).runInstall(invocation),
}

const installSchedules: Command = {
  name: 'install schedules',
  summary: 'schedule backups, drills and inspections for the clusters that lack them',
  details: 'Also creates the Temporal namespace. `quorate install` and its Helm chart run this themselves.',
  async run({ environment, terminal, print }) {
    const created = await (await import('../install/schedules.ts')).setUpSchedules(environment, terminal.err)
    print({ created }, `Schedules created: ${created.length}.`)
  },
}

export const installCommands = [install, installSchedules]
