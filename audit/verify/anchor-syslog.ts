import { execFile } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { hostname } from 'node:os'
import process from 'node:process'
import { promisify } from 'node:util'
import { anchorLine, type AnchorTarget } from './anchor-line.ts'
import type { Archive } from '../record/archive.ts'
import { withoutBrackets } from '../../dsl/util/address.ts'

/**
 * Anchors checkpoints in syslog. `where` is "" for /dev/log, the path of another socket, or `udp://HOST:PORT` for a
 * remote server (delivery is not acknowledged). Syslog cannot be read back, so this process tracks what it has sent.
 * Only checkpoints created after the target was opened are sent. Returns undefined if `where` is invalid.
 */
export function anchorSyslog(where: string): AnchorTarget | undefined {
  const send = senderTo(where)
  if (send === undefined) return undefined
  const opened = new Date().toISOString()
  let sent: number | undefined
  return {
    name: `syslog:${where}`,
    async last(archive) {
      sent ??= await lastBefore(archive, opened)
      return sent
    },
    async put(checkpoints) {
      for (const checkpoint of checkpoints) {
        await send(anchorLine(checkpoint))
        sent = checkpoint.checkpoint.n
      }
    },
  }
}

/** Returns the number of the last checkpoint created before `at`. */
async function lastBefore(archive: Archive, at: string): Promise<number> {
  let n = 0
  for await (const { checkpoint } of archive.checkpoints())
    if (checkpoint.at < at) n = checkpoint.n
    else break
  return n
}

function senderTo(where: string): ((line: string) => Promise<void>) | undefined {
  if (where === '' || where.startsWith('/'))
    return (line) => toSocket(where === '' ? '/dev/log' : where, line)
  const { protocol, hostname: host, port } = URL.canParse(where) ? new URL(where) : {}
  if (protocol !== 'udp:' || host === undefined || host === '') return undefined
  return (line) => toHost(host, port === '' || port === undefined ? 514 : Number(port), line)
}

/** Uses `logger` from util-linux because Node does not support Unix datagram sockets. */
async function toSocket(path: string, line: string): Promise<void> {
  await promisify(execFile)(
    'logger',
    [
      '--socket',
      path,
      '--socket-errors=on',
      '--size',
      '8192',
      '--priority',
      'auth.notice',
      '--tag',
      'quorate',
      '--',
      line,
    ],
    { timeout: 10_000 },
  )
}

/** RFC 5424: facility 13 (log audit), severity 5 (notice). */
const PRIORITY = 13 * 8 + 5

async function toHost(host: string, port: number, line: string): Promise<void> {
  const message = `<${PRIORITY}>1 ${new Date().toISOString()} ${hostname()} quorate ${process.pid} anchor - ${line}`
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4')
  try {
    await new Promise<void>((resolve, reject) => {
      socket.once('error', reject)
      socket.send(message, port, withoutBrackets(host), (error) => (error ? reject(error) : resolve()))
    })
  } finally {
    socket.close()
  }
}
