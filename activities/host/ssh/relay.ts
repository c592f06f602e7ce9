import { Duplex } from 'node:stream'
import type { SshChannel } from './login.ts'
import { AfterMark } from './after-mark.ts'
import { Tail } from './tail.ts'
import { shellScript, inShell } from '../../common/shell-script.ts'
import { programText } from '../../common/program-text.ts'

/**
 * The result of connecting from a host. `failed`: the attempt failed with this error. `cannot`: no attempt was
 * possible.
 */
export type Dialled = { readonly stream: Duplex } | { readonly failed: string } | { readonly cannot: string }

const perl = programText('host/ssh/relay.pl')

const python = programText('host/ssh/relay.py')

/** The stdin reader runs in the background, where stdin would be /dev/null, so it reads descriptor 4 instead. */
const bash = String.raw`
exec 3<>"/dev/tcp/$1/$2" 4<&0 || { echo failed; exit; }
echo open
cat <&3 & down=$!
{ cat <&4 >&3; kill "$down"; } >/dev/null 2>&1 & exec 3>&-
wait "$down"
`

const script = shellScript('host/ssh/relay.sh')

/** Builds a command that connects its stdin and stdout to a TCP port. It first prints `open`, `failed` or `none`. */
export const relayArgv = (address: string, port: number): readonly string[] =>
  inShell('relay', script, address, port, perl, python, bash)

const noProgram =
  'it does not have perl, python3, bash, socat or nc to relay a connection. Install one of them, or set AllowTcpForwarding in its sshd_config'

/** Waits until the relay command on this channel has connected. */
export function relayOn(channel: SshChannel, signal: AbortSignal): Promise<Dialled> {
  return new Promise((resolve) => {
    const [stdout, stderr, said] = [new AfterMark(), new AfterMark(), new Tail(300)]
    let line = Buffer.alloc(0)
    const abort = () => channel.close()
    const readLine = (chunk: Buffer): void => {
      line = Buffer.concat([line, stdout.rest(chunk)]).subarray(0, 64 * 1024)
      if (!line.subarray(0, opened.length).equals(opened)) return
      signal.removeEventListener('abort', abort)
      channel.off('data', readLine).pause()
      resolve({ stream: streamOf(channel, line.subarray(opened.length)) })
    }
    if (signal.aborted) abort()
    signal.addEventListener('abort', abort, { once: true })
    channel.on('error', () => {}).on('data', readLine)
    channel.stderr.on('data', (chunk: Buffer) => said.push(stderr.rest(chunk)))
    channel.once('close', () => {
      const [, word, why = ''] = /^(\w+) ?(.{0,200})/.exec(line.toString()) ?? []
      const last = (said.text() || stderr.unmarked || stdout.unmarked).trim().split('\n').at(-1)
      if (word === 'failed') resolve({ failed: why || (last ?? '') })
      else
        resolve({ cannot: word === 'none' ? noProgram : `the relay command exited (${last || 'no output'})` })
    })
  })
}

const opened = Buffer.from('open\n')

function streamOf(channel: SshChannel, first: Buffer): Duplex {
  const stream = new Duplex({
    allowHalfOpen: false,
    final: (done) => {
      channel.end()
      done()
    },
    read: () => void channel.resume(),
    write: (chunk: Buffer, _encoding, done) => void channel.write(chunk, () => done()),
    destroy: (error, done) => {
      channel.removeAllListeners('data').resume().destroy()
      done(error)
    },
  })
  if (first.length > 0) stream.push(first)
  channel.on('data', (chunk: Buffer) => stream.push(chunk) || channel.pause())
  channel.once('end', () => stream.push(null))
  return stream
}
