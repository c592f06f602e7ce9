import { mkdtempSync, rmSync, writeFileSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, dirname } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { packageRoot } from '../../../lab/layout.ts'
import { runCommand } from '../../../lab/programs/run-command.ts'
import { startPostgres } from '../../../lab/postgres.ts'
import { allocatePorts } from '../../../lab/ports.ts'
import { findTemporalServer } from '../../../lab/programs/temporal-server-programs.ts'
import { quorateProcess } from '../../support/cli-process.ts'
import { parse, parseAllDocuments } from 'yaml'

const directory = mkdtempSync(join(tmpdir(), 'quorate-helm-'))
const chart = join(packageRoot(), 'deploy/helm/quorate')
const run = (program: string, ...args: string[]) =>
  runCommand(program, args, { timeoutMs: 500_000, linesInError: 10 })
const helm = (...args: string[]) => run(join(directory, 'helm/bin/helm'), ...args)
const values = [
  'guardsOtherClusters=true',
  'image=quorate:1',
  'settings.TEMPORAL_ADDRESS=temporal:7233',
].flatMap((value) => ['--set', value])

const validate = (text: string) => {
  writeFileSync(join(directory, 'all.yaml'), text)
  return run(
    join(directory, 'python/bin/kubernetes-validate'),
    '--strict',
    '-k',
    '1.33',
    join(directory, 'all.yaml'),
  )
}

beforeAll(async () => {
  await run(
    'micromamba',
    'create',
    '-qy',
    '-p',
    join(directory, 'helm'),
    '-c',
    'conda-forge',
    'kubernetes-helm=4.2.0',
  )
  await run('python3', '-m', 'venv', join(directory, 'python'))
  await run(join(directory, 'python/bin/pip'), 'install', '-q', 'kubernetes-validate==1.37.0')
})
afterAll(() => rmSync(directory, { recursive: true }))

test('the chart passes the linter, and the schemas of Kubernetes', async () => {
  expect(await helm('lint', '--strict', chart, ...values)).toContain('0 chart(s) failed')
  const rendered = await helm('template', 'ops', chart, ...values, '--set', 'settings.QUORATE_LOG=text')
  expect(rendered.match(/QUORATE_LOG.*/g)).toEqual(['QUORATE_LOG", value: "text" }'])
  expect(await validate(rendered)).toMatch(/passed for resource deployment\/ops-worker/)
  await expect(validate(rendered.replace('livenessProbe', 'livelinessProbe'))).rejects.toThrow(
    /livelinessProbe/,
  )
})

test('the chart refuses the cluster that it guards', async () => {
  await expect(helm('template', 'ops', chart, ...values.slice(2))).rejects.toThrow(/cannot recover it/)
})

test('an installation gives each pod its own secrets, and keeps those of the CA and the operators out', async () => {
  const [{ ports, release }, { sqlTool }] = [await allocatePorts(1), await findTemporalServer()]
  const postgres = await startPostgres(ports[0])
  const [root, inventory] = [join(directory, 'files'), join(directory, 'inventory.yaml')]
  writeFileSync(join(directory, 'key'), 'the SSH key')
  writeFileSync(
    inventory,
    `inventory: 1
hosts:
  h1: { address: 127.0.0.1, ssh: { identity: key, knownHosts: key } }
  pod: { address: 127.0.0.2, ssh: { transport: none } }
  worker: { address: localhost, ssh: { transport: local }, workDir: /home/ada/work }
clusters:
  demo: { members: { a: h1 } }
  k3s: { members: { a: pod }, managed: { by: other, workHost: worker } }
`,
  )
  const words = `install --helm ${root} --inventory ${inventory} --url https://q.example --operators ada,grace --with alerts
    --issuer https://login.example --client-id q --postgres postgres://postgres@127.0.0.1:${ports[0]}/postgres?sslmode=disable`
  const result = await quorateProcess(words.split(/\s+/), {
    PATH: `${dirname(sqlTool)}:${process.env['PATH']}`,
  })
  await postgres.stop().then(release)
  expect(result).toEqual(expect.objectContaining({ code: 0 }))
  const rendered = await helm(
    'template',
    'ops',
    chart,
    '-f',
    join(root, 'values.yaml'),
    ...values.slice(0, 4),
    '--set',
    'serviceAccount.create=true',
  )
  expect((await validate(rendered)).match(/passed for resource (deployment|job)/g)).toHaveLength(7)
  const objects = parseAllDocuments(rendered).map((one) => one.toJS())
  const holders = (text: string) =>
    objects.filter((one) => JSON.stringify(one).includes(text)).map(({ metadata }) => metadata.name)
  const secrets = ['worker/1-key', 'console/key.pem', 'authority/ca.key', 'operators/ada/key.pem']
  expect(secrets.map((file) => holders(readFileSync(join(root, file), 'base64')))).toEqual([
    ['quorate-worker-files'],
    ['quorate-console-files'],
    [],
    [],
  ])
  expect(holders('"secretName":"quorate-worker-files"')).toEqual(['quorate-worker'])

  const { backup } = parse(readFileSync(join(root, 'inventory.yaml'), 'utf8')).clusters.k3s
  const workDir = '/var/lib/quorate-worker/work'
  expect(backup).toEqual({
    places: { first: { host: 'worker', directory: `${workDir}/backups` } },
    continuous: true,
  })
  const workerOf = async (...options: string[]) =>
    parseAllDocuments(
      await helm(
        'template',
        'ops',
        chart,
        '-f',
        join(root, 'values.yaml'),
        ...values.slice(0, 4),
        ...options,
      ),
    )
      .map((one) => one.toJS())
      .find(({ kind, metadata }) => kind === 'Deployment' && metadata.name === 'quorate-worker').spec
  const { replicas, strategy, template } = await workerOf()
  expect([replicas, strategy.type]).toEqual([1, 'Recreate'])
  expect(template.spec.containers[0].volumeMounts).toContainEqual({ name: 'work', mountPath: workDir })
  expect(template.spec.volumes).toContainEqual({
    name: 'work',
    persistentVolumeClaim: { claimName: 'quorate-worker' },
  })
  expect(holders('helm.sh/resource-policy')).toEqual(['quorate-worker'])
  expect((await workerOf('--set', 'installation.workVolume.accessMode=ReadWriteMany')).replicas).toBe(2)
})
