import { once } from 'node:events'
import { fdatasyncSync, openSync, readFileSync, writeSync } from 'node:fs'
import { promisify } from 'node:util'
import ssh2, { type ClientChannel } from 'ssh2'

/**
 * Returns a minimal equivalent of an audited step that checks whether etcd is running on a lab host. The function sends
 * the command to an already open shell and flushes the output to the file `record`.
 */
export function bareLook(host: string, keyFile: string, record: string): () => Promise<void> {
  const file = openSync(record, 'a')
  let opened: Promise<ClientChannel> | undefined
  return async () => {
    const shell = await (opened ??= openShell(host, keyFile))
    shell.write('systemctl is-active etcd\n')
    const answer = String(await once(shell, 'data'))
    if (answer !== 'active\n') throw new Error(`etcd on ${host} is ${answer}`)
    writeSync(file, answer)
    fdatasyncSync(file)
  }
}

async function openShell(host: string, keyFile: string): Promise<ClientChannel> {
  const client = new ssh2.Client().connect({ host, username: 'ops', privateKey: readFileSync(keyFile) })
  await once(client, 'ready')
  client.setNoDelay(true)
  return promisify<string, ClientChannel>(client.exec.bind(client))('sudo sh')
}
