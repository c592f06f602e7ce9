import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { type Format, settingsIn, withSettings } from '../activities/etcd/config/files/config-file.ts'
import { nanoseconds } from '../activities/etcd/config/formats/go-duration.ts'
import { createBinaryFinder, type EtcdMinor } from '../lab/programs/binaries.ts'
import { endWithParent } from '../lab/end-with-parent.ts'
import { allocatePorts } from '../lab/ports.ts'
import { inCampaign } from './support/breadth.ts'

/** Compares how Quorate and a real etcd read the same configuration, before and after Quorate changes it. */

let root = ''
let ports: Awaited<ReturnType<typeof allocatePorts>>
beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'quorate-config-'))
  ports = await allocatePorts(2)
})
afterAll(() => {
  ports.release()
  rmSync(root, { recursive: true, force: true })
})

type Form = readonly [Format, string]

/** Sample configurations. DIR, CLIENT and PEER are replaced with a directory and two ports. */
const forms: Readonly<Record<string, Form>> = {
  'a file that a shell sources': [
    'sourced',
    `# [Member]
ETCD_NAME="node-1" # the first
ETCD_DATA_DIR='DIR/data'
#ETCD_WAL_DIR=""
ETCD_DISCOVERY=""
BASE=http://127.0.0.1
export ETCD_LISTEN_PEER_URLS="$BASE:PEER"
ETCD_INITIAL_ADVERTISE_PEER_URLS=\${BASE}:PEER
ETCD_LISTEN_CLIENT_URLS="http://127.0.0.1:CLIENT" ETCD_ADVERTISE_CLIENT_URLS=$BASE:CLIENT
ETCD_INITIAL_CLUSTER="\\
node-1=http://127.0.0.1:PEER"
ETCD_HEARTBEAT_INTERVAL=250
ETCD_ELECTION_TIMEOUT="5000"
ETCD_PROXY_OF_OURS=off
ETCD_QUOTA_BACKEND_BYTES=2147483649
`,
  ],
  'a start script': [
    'script',
    `#!/bin/sh
MORE="--heartbeat-interval 250 --election-timeout=5000"
export ETCD_QUOTA_BACKEND_BYTES=2147483649
ETCD=$(command -v true) && cd DIR
exec "$PROGRAM/etcd" $MORE --name node-1 --data-dir "DIR/data" \\
  --listen-peer-urls http://127.0.0.1:PEER --initial-advertise-peer-urls=http://127.0.0.1:PEER \\
  --listen-client-urls http://127.0.0.1:CLIENT --advertise-client-urls http://127.0.0.1:CLIENT \\
  --initial-cluster "node-1=http://127.0.0.1:PEER" --pre-vote
`,
  ],
  "etcd's own file": [
    'yaml',
    `# ours
name: "node-1"
data-dir: DIR/data
logger: zap
client-crl-file: /passed/over

initial-cluster: >-
  node-1=http://127.0.0.1:PEER
initial-cluster-token: '0123'
listen-peer-urls: http://127.0.0.1:PEER
initial-advertise-peer-urls: 'http://127.0.0.1:PEER'
listen-client-urls: http://127.0.0.1:CLIENT
advertise-client-urls: http://127.0.0.1:CLIENT   # for all
heartbeat-interval: 250
election-timeout: 5000
quota-backend-bytes: 2147483649
pre-vote: yes
client-transport-security:
  client-cert-auth: false
grpc-keepalive-timeout: 20000000000
`,
  ],
}

const changes = {
  'heartbeat-interval': '200',
  'quota-backend-bytes': '3000000000',
  'max-request-bytes': '2000000',
  'initial-cluster-token': 'a $b "c" #d',
  'snapshot-count': '5000',
}

/** Returns the settings that Quorate reads, those that etcd reads, and those that etcd reads after the changes. */
async function readings([format, form]: Form, minor: EtcdMinor) {
  const directory = mkdtempSync(join(root, 'form-'))
  const [client, peer] = ports.ports.map(String)
  const text = form
    .replaceAll(/\bDIR\b/g, directory)
    .replaceAll(/\bCLIENT\b/g, client ?? '')
    .replaceAll(/\bPEER\b/g, peer ?? '')
  const etcds = await etcdsOwn(format, text, directory, minor)
  const ours = [...settingsIn(format, text)].filter(([flag]) => flag in etcds)
  const changed = await etcdsOwn(format, withSettings(format, text, changes), directory, minor)
  return { ours: Object.fromEntries(ours), etcds, changed }
}

/** Starts etcd with a configuration and returns the settings that it logs, by flag. */
async function etcdsOwn(
  format: Format,
  text: string,
  directory: string,
  minor: EtcdMinor,
): Promise<Readonly<Record<string, string>>> {
  const file = join(directory, 'config')
  writeFileSync(file, text)
  const { etcd } = await createBinaryFinder().etcd(minor)
  const commands: Readonly<Partial<Record<Format, readonly string[]>>> = {
    sourced: ['sh', '-c', 'set -a; . "$0"; exec "$PROGRAM/etcd"', file],
    script: ['sh', file],
    yaml: [etcd, '--config-file', file],
  }
  const [program = '', ...words] = commands[format] ?? []
  const env = { PATH: process.env['PATH'], PROGRAM: dirname(etcd), ETCD_LOGGER: 'zap' }
  const child = spawn(program, words, {
    cwd: directory,
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
    timeout: 20_000,
  })
  const gone = once(child, 'exit')
  const callOff = endWithParent(child.pid ?? 0)
  const lines: string[] = []
  try {
    for await (const line of createInterface({ input: child.stderr })) {
      if (line.includes('"starting an etcd server"'))
        return logged(JSON.parse(line) as Record<string, unknown>)
      lines.push(line)
    }
    throw new Error(`etcd did not start with\n${text}\nIts log:\n${lines.join('\n')}`)
  } finally {
    child.kill('SIGKILL')
    await gone
    callOff()
    rmSync(join(directory, 'data'), { recursive: true, force: true })
  }
}

/** Converts the fields of etcd's log entry to flag notation. */
function logged(entry: Readonly<Record<string, unknown>>): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(entry)
      .filter(([field]) => field !== 'ts')
      .map(([field, value]) => {
        const text = Array.isArray(value) ? value.join(',') : String(value)
        const milliseconds = field === 'heartbeat-interval' || field === 'election-timeout'
        return [field, milliseconds ? String((nanoseconds(text) ?? 0) / 1e6) : text]
      }),
  )
}

const versions = inCampaign ? (['3.4', '3.5', '3.6', '3.7'] as const) : (['3.6'] as const)

test.each(
  versions.flatMap((minor) => Object.entries(forms).map(([what, form]) => [what, minor, form] as const)),
)('%s, read by etcd %s', async (_what, minor, form) => {
  const { ours, etcds, changed } = await readings(form, minor)
  expect(Object.keys(ours).length).toBeGreaterThan(9)
  expect(etcds).toMatchObject(ours)
  expect(changed).toEqual({ ...etcds, ...changes })
})
