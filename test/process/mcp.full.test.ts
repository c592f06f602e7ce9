import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { Client } from '@modelcontextprotocol/client'
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio'
import { openSigningKey } from '../../client/signing.ts'
import { quorate } from '../support/command.ts'
import { liveEndpoints, startWorld, type World } from '../support/world.ts'
import type { Untyped } from '../support/untyped.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-mcp-'))
const [policy, runbooks] = [join(directory, 'policy.yaml'), join(directory, 'runbooks')]
const as = (name: string) => ({
  ...world.environment,
  QUORATE_BY: name,
  QUORATE_KEY: join(directory, `${name}.pem`),
})
const clients: Client[] = []
let world: World
let call: Awaited<ReturnType<typeof connect>>

async function connect(...flags: string[]) {
  const client = new Client({ name: 'test', version: '1' })
  clients.push(client)
  const args = [resolve(__dirname, '../../cli/bootstrap.mjs'), 'mcp', ...flags]
  await client.connect(new StdioClientTransport({ command: process.execPath, args, env: as('assistant') }))
  return async (name: string, input = {}): Promise<Untyped> => {
    const result: Untyped = (await client.callTool({ name, arguments: input }, { timeout: 120_000 }))
      .structuredContent
    return result.open && name !== 'show_run' ? finished(client, result.id) : result
  }
}

async function finished(client: Client, id: string) {
  await world.connection.client.workflow.getHandle(id).result()
  return (await client.callTool({ name: 'show_run', arguments: { id } })).structuredContent
}

function allow(may: string[]): void {
  const signer = (name: string) => ({
    key: openSigningKey(join(directory, `${name}.pem`), name).publicKey,
    people: [name],
  })
  writeFileSync(
    policy,
    JSON.stringify({
      roles: { operator: ['ada'], assistants: ['assistant'] },
      signers: { ada: signer('ada'), assistant: signer('assistant') },
      allow: [
        { name: 'operators', roles: ['operator'], may: ['run'], clusters: ['*'] },
        { name: 'assistants', roles: ['assistants'], may, clusters: ['demo'] },
      ],
    }),
  )
}

beforeAll(async () => {
  allow(['look', 'plan'])
  mkdirSync(runbooks)
  writeFileSync(
    join(runbooks, 'peek.yaml'),
    `runbook: 1
name: peek
title: Print a value
inputs: { cluster: { type: cluster } }
cluster: \${{ inputs.cluster }}
steps:
  - { id: get, uses: host.run.read, with: { host: h1, run: [sh, -c, 'echo hunter$((1 + 1))'] } }
  - assert: [{ that: 'false', else: 'It is \${{ steps.get.returned }}' }]
    onFailure: fail
`,
  )
  const settings = {
    QUORATE_POLICY: policy,
    QUORATE_RUNBOOKS: runbooks,
    QUORATE_CONSOLE_URL: 'http://127.0.0.1:8236',
  }
  world = await startWorld({ spares: 0, singles: ['hidden'], settings })
  call = await connect()
})
afterAll(async () => {
  await Promise.all(clients.map((client) => client.close()))
  await world?.close()
  rmSync(directory, { recursive: true })
})

test('a stopped member leads to a proposal, which only a person can start', async () => {
  await world.lab.kill('h3')
  const inspected = await call('inspect_cluster', { cluster: 'demo' })
  const [{ code, remedy }] = inspected.untrusted.outputs.findings
  expect(code).toBe('member-stopped')
  const { id, proposal, untrusted } = await call('plan_runbook', {
    runbook: remedy.runbook,
    cluster: 'demo',
    inputs: remedy.inputs,
  })
  expect(untrusted.sections.warnings[0]).toContain('AI assistant')
  expect(proposal.consoleLink).toBe(`http://127.0.0.1:8236/plans/${id}`)
  for (const run of [inspected.id, id])
    expect((await call('get_report', { id: run })).untrusted).toMatchObject({
      by: 'assistant',
      via: 'assistant',
    })
  const words = proposal.command.split(' ').slice(1)
  expect((await quorate(words, as('assistant'))).code).toBe(2)
  expect(await liveEndpoints(world)).not.toContain(world.endpoints[2])
  expect(await quorate(words, as('ada'))).toMatchObject({ code: 0 })
  expect(await liveEndpoints(world)).toContain(world.endpoints[2])
})

test('custom runbooks are opt-in, and what their commands print is withheld', async () => {
  const asked = { runbook: 'peek', cluster: 'demo' }
  expect((await call('plan_runbook', asked)).error).toBe('forbidden')
  const plan = await (await connect('--custom-runbooks'))('plan_runbook', asked)
  expect(plan).toMatchObject({ proposal: null, untrusted: { verdict: { kind: 'refused' } } })
  const notReadOnly = async (client: Client) =>
    (await client.listTools()).tools.flatMap(({ name, annotations }) =>
      annotations?.readOnlyHint ? [] : name,
    )
  expect(await Promise.all(clients.map(notReadOnly))).toEqual([[], ['plan_runbook']])
  expect((await quorate(['run', 'peek', '-c', 'demo'], as('ada'))).out).toContain('hunter2')
  const report = await call('get_report', { id: 'peek-demo' })
  const run = await call('show_run', { id: report.untrusted.id })
  expect(run.untrusted.phase).toBe('failed')
  expect(JSON.stringify([plan, report, run])).not.toContain('hunter2')
})

test('the policy decides what is seen and planned, and nothing is approved in advance', async () => {
  const { out } = await quorate(['run', 'etcd-inspect', '-c', 'hidden'], as('ada'))
  const id = /etcd-inspect-hidden-[\w-]+/.exec(out)?.[0]
  expect((await call('list_clusters')).untrusted.clusters).toMatchObject([{ name: 'demo' }])
  expect(JSON.stringify(await call('list_runs'))).not.toContain('hidden')
  expect((await call('show_run', { id })).error).toBe('forbidden')
  expect((await call('get_report', { id })).error).toBe('invalid')
  expect((await call('inspect_cluster', { cluster: 'hidden' })).error).toBe('invalid')
  const asked = { runbook: 'etcd-stop-cluster', cluster: 'demo' }
  expect((await call('list_runbooks', asked)).untrusted.runbooks[0].inputs).not.toHaveProperty('approved')
  expect((await call('plan_runbook', { ...asked, inputs: { approved: true } })).error).toBe('forbidden')
  allow(['look'])
  expect((await call('plan_runbook', asked)).error).toBe('forbidden')
  expect((await call('list_recoveries')).untrusted.isComplete).toBe(true)
})

test('the manual is read in pages, and no other file is', async () => {
  expect(await call('read_manual', { page: 'actions' })).toMatchObject({
    nextOffset: 20_000,
    text: expect.stringContaining('# '),
  })
  expect((await call('read_manual', { page: '../package.json' })).error).toBe('invalid')
})
