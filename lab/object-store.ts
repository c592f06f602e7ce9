import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseDocument } from 'yaml'
import { CreateBucketCommand, PutObjectCommand, S3Client, type S3ClientConfig } from '@aws-sdk/client-s3'
import { retryFor } from './poll.ts'
import { allocatePorts, isListening } from './ports.ts'
import { type StoreKind, condaProgram } from './programs/conda-programs.ts'
import { ServerProcess } from './server-process.ts'

/** A real S3-compatible server on the loopback interface. */
export type ObjectStore = Awaited<ReturnType<typeof startStore>>

const [accessKeyId, secretAccessKey] = [`GK${'1a'.repeat(12)}`, '2b'.repeat(32)]

export async function startStore(
  kind: StoreKind,
  { parent = tmpdir(), ...own }: Pick<S3ClientConfig, 'requestHandler'> & { readonly parent?: string } = {},
) {
  const directory = mkdtempSync(join(parent, 'quorate-store-'))
  const lease = await allocatePorts(8)
  const [port = 0, ...others] = lease.ports
  const program = condaProgram(kind) ?? kind
  const config = join(directory, 'garage.toml')
  writeFileSync(config, garageConfig(directory, port, others[0] ?? 0))
  mkdirSync(join(directory, 'data'))
  const server = new ServerProcess({
    title: kind,
    address: `127.0.0.1:${port}`,
    program,
    args: kind === 'garage' ? ['-c', config, 'server'] : seaweedWords(directory, lease.ports),
    environment: { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey },
    logFile: join(directory, 'log'),
    answers: () => isListening(port),
  })
  await server.start()
  if (kind === 'garage') {
    const garage = (...words: string[]) =>
      execFileSync(program, ['-c', config, ...words], { stdio: 'pipe' }).toString()
    garage('layout', 'assign', '-z', 'here', '-c', '20G', garage('node', 'id', '-q').slice(0, 16))
    garage('layout', 'apply', '--version', '1')
    garage('key', 'import', '--yes', accessKeyId, secretAccessKey)
    garage('key', 'allow', '--create-bucket', accessKeyId)
  }
  writeFileSync(join(directory, 'id'), accessKeyId, { mode: 0o600 })
  writeFileSync(join(directory, 'secret'), secretAccessKey, { mode: 0o600 })
  const endpoint = `http://127.0.0.1:${port}`
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] = 'true'
  const client = new S3Client({
    endpoint,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: { accessKeyId, secretAccessKey },
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    defaultsMode: 'legacy',
    ...own,
  })
  return {
    port,
    server,
    client,
    /** Creates a bucket and returns it as a backup destination for the inventory, which needs no recipients. */
    async place(Bucket: string, { locks = false } = {}) {
      const creation = new CreateBucketCommand({ Bucket, ...(locks && { ObjectLockEnabledForBucket: true }) })
      await whenReady(() => client.send(creation))
      await whenReady(() => client.send(new PutObjectCommand({ Bucket, Key: 'other', Body: 'x' })))
      const keys = {
        accessKey: `file:${join(directory, 'id')}`,
        secretKey: `file:${join(directory, 'secret')}`,
      }
      return { s3: { bucket: Bucket, prefix: 'etcd', endpoint, ...keys }, unencrypted: true }
    },
    async stop() {
      await server.end('SIGKILL')
      lease.release()
      rmSync(directory, { recursive: true })
    },
  }
}

/** Retries a call, because a store starts listening a few seconds before it can accept writes. */
const whenReady = (call: () => Promise<unknown>): Promise<void> => retryFor(call, 60_000, 200)

function seaweedWords(directory: string, ports: readonly number[]): readonly string[] {
  const named = ['s3', 'master', 'volume', 'filer'].flatMap((part, at) => [
    `-${part}.port=${ports[2 * at]}`,
    `-${part}.port.grpc=${ports[2 * at + 1]}`,
  ])
  const own = ['-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-master.telemetry=false', '-s3', '-s3.port.iceberg=0']
  return [
    'server',
    `-dir=${join(directory, 'data')}`,
    ...own,
    '-master.volumeSizeLimitMB=1024',
    '-volume.max=100',
    ...named,
  ]
}

const garageConfig = (directory: string, port: number, rpcPort: number): string => `
metadata_dir = "${directory}/meta"
data_dir = "${directory}/data"
replication_factor = 1
rpc_bind_addr = "127.0.0.1:${rpcPort}"
rpc_public_addr = "127.0.0.1:${rpcPort}"
rpc_secret = "${'3c'.repeat(32)}"
[s3_api]
s3_region = "us-east-1"
api_bind_addr = "127.0.0.1:${port}"
`

/** Sets a cluster's `backup` section in an inventory file. */
export function setBackup(file: string, backup: object, cluster = 'demo'): void {
  const document = parseDocument(readFileSync(file, 'utf8'))
  document.setIn(['clusters', cluster, 'backup'], JSON.parse(JSON.stringify(backup)))
  writeFileSync(file, document.toString())
}
