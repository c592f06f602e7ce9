import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { encodedForms } from '../../activities/common/redact/encodings.ts'
import { openSqliteStore } from '../../audit/record/sqlite.ts'
import { allocatePorts, type PortLease } from '../../lab/ports.ts'
import { recordOf } from '../support/recorded-events.ts'
import { until } from '../support/until.ts'
import { startRun, startWorld, type World } from '../support/world.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { failureMessage } from '../hosts/decisions.ts'
import { etcdctl } from '../support/wrong-data.ts'

/** Uses random secrets in every way that Quorate allows, then searches all logs, databases and outputs for them. */

const canary = (): string => `Cn4ry-${randomBytes(12).toString('hex')}`
const password = canary()
const wrong = canary()
const hook = canary()
const printed = canary()
/** A secret in an ordinary input. The client sends it to Temporal, and nothing else may store it. */
const typed = canary()

const leaky = `runbook: 1
name: leaky
title: Stop and start a member whose scripts say too much
inputs:
  cluster: { type: cluster }
  host: { type: host }
  login: { type: secret }
  note: { type: string, default: nothing }
cluster: \${{ inputs.cluster }}
steps:
  - uses: service.stop
    with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}' }
  - notify: { message: 'with \${{ inputs.login }}' }
  - uses: service.start
    with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}' }
`

const directory = mkdtempSync(join(tmpdir(), 'quorate-canary-'))
let world: World
let closed: PortLease
/** The output of all `quorate` commands. */
let outputs = ''
beforeAll(async () => {
  writeFileSync(join(directory, 'leaky.yaml'), leaky)
  closed = await allocatePorts(1)
  world = await startWorld({
    spares: 0,
    settings: {
      QUORATE_RUNBOOKS: directory,
      QUORATE_CANARY: password,
      QUORATE_WRONG: wrong,
      QUORATE_TYPED_TOKEN: typed,
      QUORATE_NOTIFY: `oncall=http://ops:${hook}@127.0.0.1:${closed.ports[0]}/hooks/${hook}`,
    },
  })
})
afterAll(async () => {
  await world?.close()
  closed?.release()
  rmSync(directory, { recursive: true, force: true })
})

/** Configures the inventory to read the cluster password from an environment variable of the worker. */
const configurePassword = (variable: string): void => {
  const text = readFileSync(world.lab.inventory, 'utf8').replace(/^ +auth:.*\n/m, '')
  const auth = `auth: { user: root, password: 'env:${variable}' }`
  writeFileSync(world.lab.inventory, text.replace(/^( +)members:/m, `$1${auth}\n$1members:`))
}

/**
 * Makes the host's start and stop scripts print passwords, after more text than fits in an audit log event. etcd-start
 * fails while the returned file exists.
 */
function leakOn(host: string): { readonly failing: string } {
  const { bin } = world.lab.host(host).layout
  const [stop, start] = [join(bin, 'etcd-stop'), join(bin, 'etcd-start')]
  const printedFile = join(directory, 'printed')
  const failing = join(directory, 'failing')
  writeFileSync(
    printedFile,
    `${'a line\n'.repeat(2000)}ROOT_PASSWORD=${printed}\nlogin ${password}\n${'x'.repeat(3000)}\n`,
  )
  const addLine = (script: string, line: string): void =>
    writeFileSync(script, readFileSync(script, 'utf8').replace('\n', `\n${line}\n`))
  addLine(stop, `cat '${printedFile}'; cat '${printedFile}' >&2`)
  addLine(start, `[ ! -e '${failing}' ] || { echo "root:${password} was not let in" >&2; exit 3; }`)
  return { failing }
}

async function quorate(...words: readonly string[]): Promise<void> {
  const { out, err } = await quorateProcess(words, world.environment, directory)
  outputs += out + err
}

/** Collects the command lines of all processes on this machine, including those of the hosts, until `stop`. */
function watchProcesses() {
  const seen = new Set<string>()
  const look = (): void => {
    for (const pid of readdirSync('/proc')) {
      if (!/^\d+$/.test(pid)) continue
      try {
        seen.add(readFileSync(`/proc/${pid}/cmdline`, 'utf8'))
      } catch {
        // The process has exited.
      }
    }
  }
  const timer = setInterval(look, 20)
  return {
    seen: () => [...seen].join('\n'),
    stop: () => clearInterval(timer),
  }
}

/** Returns all events and blobs in the audit log. */
async function recorded(): Promise<string> {
  const store = openSqliteStore(recordOf(world).place, { readOnly: true })
  const parts: string[] = []
  try {
    for await (const run of store.keys())
      for await (const row of store.eventRows(run)) parts.push(JSON.stringify(row), String(row['text']))
    for await (const { content, gzip } of store.blobRows()) {
      const bytes = content instanceof Uint8Array ? Buffer.from(content) : Buffer.alloc(0)
      parts.push(plain(Number(gzip) === 1 ? gunzipSync(bytes) : bytes))
    }
    return parts.join('\n')
  } finally {
    await store.close()
  }
}

const plain = (bytes: Buffer): string =>
  (bytes[0] === 0x1f && bytes[1] === 0x8b ? gunzipSync(bytes) : bytes).toString('latin1')

/** Returns the contents of each location that a secret could leak to. */
async function places(processes: string): Promise<Readonly<Record<string, string>>> {
  const contentOf = (name: string): string => {
    const file = join(world.directory, name)
    return existsSync(file) ? readFileSync(file, 'latin1') : ''
  }
  return {
    record: await recorded(),
    temporal: ['temporal.db', 'temporal.db-wal', 'temporal.log'].map(contentOf).join(''),
    worker: contentOf('worker.log'),
    commands: outputs,
    processes,
  }
}

/** Returns `SECRET in LOCATION` for each secret that a location contains, in any encoding. */
function leaks(
  found: Readonly<Record<string, string>>,
  secrets: Readonly<Record<string, string>>,
): readonly string[] {
  return Object.entries(secrets).flatMap(([name, value]) =>
    Object.entries(found).flatMap(([place, text]) =>
      encodedForms(value).some(
        (one) => text.includes(one) || text.includes(Buffer.from(one).toString('latin1')),
      )
        ? [`${name} in ${place}`]
        : [],
    ),
  )
}

const onLinux = process.platform === 'linux' ? test : test.skip

onLinux('no place contains a secret, and a secret that is planted in each place is found', async () => {
  for (const words of [
    ['user', 'add', `root:${password}`],
    ['user', 'grant-role', 'root', 'root'],
    ['auth', 'enable'],
  ])
    expect(await etcdctl(world, 'h1', words)).toMatchObject({ code: 0 })
  configurePassword('QUORATE_CANARY')
  const { failing } = leakOn('h1')
  writeFileSync(failing, '')
  const processes = watchProcesses()
  try {
    const by = { by: 'ada' }
    const run = await startRun(
      world.connection,
      'leaky',
      { cluster: 'demo', host: 'h1', login: 'env:QUORATE_CANARY' },
      by,
    )
    await until('the start to fail', async () => (await run.status()).view.waiting !== undefined)
    expect((await run.status()).view.waiting?.failure.message).toContain('‹redacted')
    rmSync(failing)
    await run.handle.executeUpdate('retry', { args: [{ by: 'ada' }] })
    await run.result()
    const backup = await startRun(world.connection, 'etcd-backup', { cluster: 'demo' }, by)
    await backup.result()
    const withSecret = { cluster: 'demo', host: 'h1', login: 'env:QUORATE_CANARY', note: `it is ${typed}` }
    const refused = await startRun(world.connection, 'leaky', withSecret, by)
    expect(await failureMessage(refused)).toMatch(
      /^An input contains a secret \(QUORATE_TYPED_TOKEN\).*Rotate that secret/,
    )
    configurePassword('QUORATE_WRONG')
    const look = await startRun(world.connection, 'etcd-inspect', { cluster: 'demo' }, by)
    await look.handle.result().catch(() => undefined)
    await quorate('show', run.id, '--json')
    await quorate('audit', 'show', run.id, '--all')
    await quorate('audit', 'report', run.id, '--format', 'html')
    outputs += readFileSync(join(directory, `${run.id}.html`), 'utf8')
    await quorate('show', look.id)
    expect(outputs).toMatch(/guard check passed/)
    const secrets = { password, wrong, hook, printed }
    const found = await places(processes.seen())
    expect(Object.entries(found).filter(([, text]) => text.length < 100)).toEqual([])
    const written = Buffer.from('ROOT_PASSWORD=‹redacted password›\nlogin ‹redacted').toString('latin1')
    expect(found['record']?.includes(written)).toBe(true)
    expect(leaks(found, secrets)).toEqual([])
    expect(leaks(found, { typed })).toEqual(['typed in temporal'])

    const planted = await plant(password)
    await until('the planted process to be seen', () => processes.seen().includes(password))
    planted.kill()
    expect(leaks(await places(processes.seen()), { password })).toEqual(
      ['record', 'temporal', 'worker', 'commands', 'processes'].map((place) => `password in ${place}`),
    )
  } finally {
    processes.stop()
  }
})

/** Leaks a secret into each location. */
async function plant(secret: string) {
  const store = openSqliteStore(recordOf(world).place)
  await store.putBlob(Buffer.from(`A blob with ${Buffer.from(secret).toString('base64')}`))
  await store.close()
  await world.connection.client.workflow.start('leaky', {
    workflowId: 'planted',
    taskQueue: 'nobody',
    args: [{ secret }],
  })
  appendFileSync(join(world.directory, 'worker.log'), `${secret}\n`)
  outputs += encodeURIComponent(secret)
  return spawn('sh', ['-c', 'sleep 30; :', secret])
}
