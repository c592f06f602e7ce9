import { userInfo } from 'node:os'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { startLabHost } from './server.ts'

/**
 * Runs a host of the process lab:
 * `main.js --dir DIR [--port N] [--address A] [--user NAME] [--lab ID] [--shell PATH] [--max-sessions N]`.
 * Prints `listening on ADDRESS:PORT` once it accepts connections. SIGTERM and SIGINT stop it. SIGUSR2 drops all
 * connections to simulate a network failure, and prints `cut N connections`.
 */
const { values } = parseArgs({
  options: {
    dir: { type: 'string' },
    port: { type: 'string', default: '0' },
    address: { type: 'string', default: '127.0.0.1' },
    user: { type: 'string', default: userInfo().username },
    lab: { type: 'string', default: 'lab' },
    shell: { type: 'string', default: '/bin/sh' },
    'max-sessions': { type: 'string', default: '10' },
  },
})

async function main(): Promise<void> {
  const { dir, address, user, lab, shell } = values
  const port = Number(values.port)
  if (dir === undefined) throw new Error('the host directory is required: pass --dir DIR')
  if (!Number.isInteger(port) || port < 0 || port > 65535)
    throw new Error(`--port ${values.port} is not a valid port`)
  const maxSessions = Number(values['max-sessions'])
  const host = await startLabHost({ dir: resolve(dir), port, address, user, lab, shell, maxSessions })
  // As with sshd, an error on one connection does not stop the server.
  process.on('uncaughtException', (error) => process.stderr.write(`lab host: ${error.stack}\n`))
  process.on('SIGUSR2', () => process.stdout.write(`cut ${host.dropConnections()} connections\n`))
  const exit = (): never => process.exit(0)
  for (const signal of ['SIGTERM', 'SIGINT'] as const)
    process.once(signal, () => {
      // Wait at most one second for clients to disconnect.
      setTimeout(exit, 1000)
      host.close(exit)
    })
  process.stdout.write(`listening on ${address}:${host.port}\n`)
}

main().catch((error: unknown) => {
  process.stderr.write(`lab host: ${error instanceof Error ? error.message : String(error)}\n`)
  process.exit(1)
})
