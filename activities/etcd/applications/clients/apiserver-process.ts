import { z } from 'zod'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { readOutput } from '../../access/host/ask.ts'

export type ApiServer = Awaited<ReturnType<typeof findApiServers>>[number]

/**
 * Finds the running API servers on a host, including those in containers. `securePort` selects one of them. `servers`
 * is the value of --etcd-servers, and `answers` is true if the server accepts connections on its secure port.
 */
export async function findApiServers(host: RemoteHost, securePort?: string) {
  const lines = (await readOutput(host, 'The processes', script, [])).split('\n').filter(Boolean)
  return lines.flatMap((text) => {
    const [pid, servers, port, state] = line.parse(text.split('\t'))
    if (securePort !== undefined && port !== securePort) return []
    return { pid, servers, answers: state !== 'closed' }
  })
}

const line = z.tuple([z.string(), z.string(), z.string(), z.enum(['open', 'closed', 'unknown'])])

const script = shellScript('etcd/applications/clients/apiserver-process.sh')
