import { z } from 'zod'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { shellScript } from '../../common/shell-script.ts'
import { readOutput } from '../host/ask.ts'

/** A running API server. */
export interface ApiServer {
  readonly pid: string
  /** The value of its --etcd-servers. */
  readonly servers: string
  /** True if it accepts connections on its secure port. */
  readonly answers: boolean
}

/** Finds the running API servers on a host, including those in containers. `securePort` selects one of them. */
export async function findApiServers(host: RemoteHost, securePort?: string): Promise<readonly ApiServer[]> {
  const lines = (await readOutput(host, 'The processes', script, [])).split('\n').filter(Boolean)
  return lines.flatMap((text) => {
    const [pid, servers, port, state] = line.parse(text.split('\t'))
    if (securePort !== undefined && port !== securePort) return []
    return { pid, servers, answers: state !== 'closed' }
  })
}

const line = z.tuple([z.string(), z.string(), z.string(), z.enum(['open', 'closed', 'unknown'])])

const script = shellScript('etcd/dependents/apiserver-process.sh')
