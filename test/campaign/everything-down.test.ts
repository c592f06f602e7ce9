import { execFile } from 'node:child_process'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { parse, stringify } from 'yaml'
import { prune } from '../../scripts/prune.mjs'
import { packageRoot } from '../../lab/layout.ts'
import { createBinaryFinder } from '../../lab/programs/binaries.ts'
import { membersNow, startRun, startWorld, textOf, withClient, type World } from '../support/world.ts'

// Runs the commands from docs/how-to/everything-down.md in a shell with only Node, an empty home and the kit.

jest.setTimeout(1_200_000)

const page = readFileSync(join(packageRoot(), 'docs/how-to/everything-down.md'), 'utf8').replaceAll(
  /\bprod\b/g,
  'demo',
)
const typed = [...page.matchAll(/```sh\n([^]*?)```/g)].flatMap(([, block = '']) => block.trim().split(/\n */))
const [preamble, tries, day] = [typed.slice(0, 2), typed.slice(2, 5), typed.slice(5)]

let world: World
let machine: string
let targets: string
let takenAt: string

beforeAll(async () => {
  world = await startWorld({ spares: 2 })
  machine = join(world.directory, 'machine')
  const kit = (...path: string[]): string => join(machine, 'kit', ...path)
  for (const folder of [kit('bin'), kit('keys'), kit('backups'), join(machine, 'home'), join(machine, 'bin')])
    mkdirSync(folder, { recursive: true })
  symlinkSync(process.execPath, join(machine, 'bin', 'node'))

  const identity = await generateX25519Identity()
  writeFileSync(kit('backup.key'), identity, { mode: 0o600 })
  targets = join(world.directory, 'targets.json')
  writeFileSync(targets, '[]\n')
  const inventory = parse(readFileSync(world.lab.inventory, 'utf8'))
  Object.assign(inventory.clusters.demo, {
    spares: ['h4'],
    backup: {
      host: 'h5',
      directory: join(world.directory, 'store'),
      recipients: [await identityToRecipient(identity)],
    },
    after: { prometheus: [{ host: 'h1', path: targets }] },
  })
  writeFileSync(world.lab.inventory, stringify(inventory))
  await withClient(world, (client) =>
    client.putAll(Array.from({ length: 100 }, (_, i) => [`kept/${i}`, 'x'] as const)),
  )
  const { outputs } = await (await startRun(world.connection, 'etcd-backup', { cluster: 'demo' })).result()
  takenAt = textOf(outputs['takenAt'])

  const { ssh } = inventory.defaults
  for (const file of ['identity', 'knownHosts']) {
    copyFileSync(join(ssh[file].startsWith('/') ? '/' : world.lab.directory, ssh[file]), kit('keys', file))
    ssh[file] = `keys/${file}`
  }
  inventory.defaults.etcd = { owner: `${process.getuid?.()}:${process.getgid?.()}` }
  inventory.clusters.demo.backup.identity = 'backup.key'
  writeFileSync(kit('inventory.yaml'), stringify(inventory))
  copyFileSync((await createBinaryFinder().temporal()).path, kit('bin', 'temporal'))

  prune(packageRoot(), true)
  const npm = (cwd: string, ...words: string[]) =>
    promisify(execFile)('npm', words, { cwd, maxBuffer: 2 ** 26 })
  const packed = await npm(packageRoot(), 'pack', '--ignore-scripts', '--json', '--pack-destination', machine)
  await npm(
    machine,
    'install',
    '--no-audit',
    '--no-fund',
    '--prefix',
    'kit',
    `./${JSON.parse(packed.stdout)[0].filename}`,
  )
})

const sockets: Socket[] = []
/** Accepts connections but never responds, like a frozen machine. */
const frozen = createServer((socket) => sockets.push(socket.on('error', () => undefined)))
afterAll(async () => {
  for (const socket of sockets) socket.destroy()
  frozen.close()
  await world?.close()
})

/** Runs a command in a shell that still has the environment variables of the regular installation. */
function type(line: string): Promise<{ line: string; code: number | null; said: string }> {
  const env = {
    HOME: join(machine, 'home'),
    PATH: `${join(machine, 'bin')}:/usr/bin:/bin`,
    TEMPORAL_ADDRESS: world.temporal.address,
    QUORATE_AUDIT: `postgres://${world.temporal.address}/record`,
  }
  return new Promise((done) => {
    const child = execFile(
      '/bin/sh',
      ['-c', [...preamble, line].join('\n')],
      { cwd: machine, env },
      (_, out, err) => done({ line, code: child.exitCode, said: `${out}${err}`.replace(/\s+/g, ' ') }),
    )
  })
}

async function expectTyped(line: string | undefined, code: number, text: string): Promise<void> {
  const ended = await type(line ?? 'false')
  if (ended.code !== code || !ended.said.includes(text)) throw new Error(JSON.stringify(ended))
}

test('the kit is tried and gets a backup while all is well', async () => {
  for (const line of tries) expect(await type(line)).toMatchObject({ code: 0 })
})

test('without Temporal, the workers, the backup host, one host and all data, the page brings the cluster back', async () => {
  await world.worker.kill()
  await world.temporal.kill9()
  for (const host of ['h3', 'h5']) await world.lab.stopHost(host)
  frozen.listen(world.lab.host('h5').sshPort, '127.0.0.1')
  for (const host of ['h1', 'h2']) {
    await world.lab.kill(host)
    rmSync(world.lab.host(host).layout.dataDir, { recursive: true })
  }
  for (const gone of [world.lab.inventory, join(world.directory, 'store')]) renameSync(gone, `${gone}.gone`)

  await expectTyped('quorate run etcd-inspect --cluster demo', 4, '--local')
  const [inspect, plan, run, approve, again, report, ...others] = day
  expect(others).toEqual([])
  await expectTyped(inspect, 0, 'etcd-recover')
  await expectTyped(plan, 0, 'Ready to run.')
  await expectTyped(run, 3, `any writes after ${takenAt.slice(0, 10)} ${takenAt.slice(11, 19)} UTC`)
  await expectTyped(approve, 0, 'Take a backup: quorate run etcd-backup -c demo')
  await expectTyped(again, 0, '')
  await expectTyped(report, 0, '')

  expect(await membersNow(world)).toHaveLength(3)
  expect(await withClient(world, (client) => client.keys('kept/', 1000))).toMatchObject({
    keys: { length: 100 },
  })
  expect(readFileSync(targets, 'utf8')).toContain(`:${world.lab.host('h4').clientPort}`)
  expect(
    parse(readFileSync(join(machine, 'kit/inventory.yaml'), 'utf8')).clusters.demo.members['etcd-3'],
  ).toBe('h4')
  const html = readFileSync(join(machine, 'kit/report.html'), 'utf8')
  expect([html.includes('@worker'), html.includes('age unknown')]).toEqual([true, false])
  expect(existsSync(join(machine, 'home/.cache/quorate'))).toBe(false)
})
