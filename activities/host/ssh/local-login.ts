import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import { Duplex, type Readable } from 'node:stream'
import { messageOf } from '../../../dsl/util/text.ts'
import { basicVariables } from '../../common/run-program.ts'
import { ChannelRefused, Login, type SshChannel } from './login.ts'

/** Runs commands on the worker's machine as sshd would: each in its own session, without the worker's secrets. */
export function logInLocally(): Login {
  const channels = new Set<SshChannel>()
  const login: Login = new Login({
    async exec(line) {
      const child = spawn('sh', ['-c', line], { cwd: '/', env: basicVariables(), detached: true })
      await once(child, 'spawn')
      const channel = new LocalChannel(child)
      channels.add(channel)
      return channel.once('close', () => channels.delete(channel))
    },
    async forward(host, port) {
      const socket = connect({ host, port, noDelay: true })
      await once(socket, 'connect').catch((error: unknown) => {
        throw new ChannelRefused(2, messageOf(error))
      })
      return socket
    },
    end: () => login.lose(),
    destroy: () => channels.forEach((channel) => channel.close()),
  })
  return login
}

class LocalChannel extends Duplex implements SshChannel {
  readonly stderr: Readable
  readonly #child: ChildProcessWithoutNullStreams
  #isClosed = false

  constructor(child: ChildProcessWithoutNullStreams) {
    super({ emitClose: false, autoDestroy: false })
    this.#child = child
    this.stderr = child.stderr
    // The command may exit without reading its input.
    child.stdin.on('error', () => undefined)
    child.stdout.on('data', (chunk: Buffer) => this.push(chunk) || child.stdout.pause())
    child.once('close', (...exit) => this.once('end', () => this.#end(...exit)).push(null))
  }

  override _read(): void {
    this.#child.stdout.resume()
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.#child.stdin.write(chunk, () => done())
  }

  override _final(done: () => void): void {
    this.#child.stdin.end()
    done()
  }

  close(): void {
    for (const stream of this.#child.stdio) stream?.destroy()
    this.#child.unref()
    process.nextTick(() => this.#end())
  }

  #end(...exit: readonly unknown[]): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.emit('close', ...exit)
  }
}
