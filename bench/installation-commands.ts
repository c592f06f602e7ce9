import { spawn } from 'node:child_process'
import { once } from 'node:events'
import process from 'node:process'
import { text } from 'node:stream/consumers'
import type { Time } from './installation-timing.ts'
import type { Installation } from './installation-world.ts'
import { command } from './world.ts'

/** The commands that only read. Words in capitals stand for the installation's own names. */
const lines = [
  'version',
  'runbooks',
  'runs',
  'runs --open',
  'show OPEN',
  'show RECOVERY',
  'watch RESTART',
  'logs RESTART',
  'eval inputs --run RESTART',
  'plan etcd-backup --cluster CLUSTER',
  'schedules',
  'audit list',
  'audit list --cluster CLUSTER --by bench',
  'audit list --recoveries',
  'audit show RESTART',
  'audit report RECOVERY --format md',
  'audit export',
  'audit gc --older-than 30d --reason benchmark',
  'audit verify',
  'backups CLUSTER',
  'backups',
  'lint INVENTORY',
  'inventory check CLUSTER',
  'inventory check',
  'inventory diff',
  'policy check bench run etcd-backup --cluster CLUSTER',
  'policy windows',
  'doctor',
]

export async function timeCommands(installation: Installation, time: Time): Promise<void> {
  const { cluster, inventory, runs, environment: env, directory: cwd } = installation
  const names = new Map(Object.entries({ cluster, inventory, ...runs }).map(([k, v]) => [k.toUpperCase(), v]))
  for (const line of lines)
    await time(`\`quorate ${line}\``, async () => {
      const words = line.split(' ').map((word) => names.get(word) ?? word)
      const child = spawn(process.execPath, [command, ...words], {
        env,
        cwd,
        stdio: ['ignore', 'ignore', 'pipe'],
      })
      const [errors, [code]] = await Promise.all([text(child.stderr), once(child, 'exit')])
      // Code 1 is the answer for unreachable hosts.
      const mayFail = /^(backups|inventory check|doctor)$/.test(line)
      if (code !== 0 && !(code === 1 && mayFail)) throw new Error(`${line} exited with ${code}: ${errors}`)
    })
}
