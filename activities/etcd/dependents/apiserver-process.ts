import { z } from 'zod'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { shellScript } from '../../common/shell-script.ts'
import { readOutput } from '../host/ask.ts'

/** A running API server. */
export interface ApiServer {
  readonly pid: string
  /** The value of its --etcd-servers. */
  readonly servers: string
  /** Its --secure-port. */
  readonly port: string
  /** True if it accepts connections on its secure port. */
  readonly answers: boolean
}

/** Finds the running API servers on a host, including those in containers. */
export async function findApiServers(host: RemoteHost): Promise<readonly ApiServer[]> {
  return (await readOutput(host, 'The processes', script, [])).split('\n').filter(Boolean).map(parseLine)
}

const line = z.tuple([z.string(), z.string(), z.string(), z.enum(['open', 'closed', 'unknown'])])

function parseLine(text: string): ApiServer {
  const [pid, servers, port, state] = line.parse(text.split('\t'))
  return { pid, servers, port, answers: state !== 'closed' }
}

const script = shellScript('etcd/dependents/apiserver-process.sh')
