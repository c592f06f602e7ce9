import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { expect, test } from '@jest/globals'
import { createAuthority } from '../lab/hosts/pki.ts'

test('a command ends though a member takes connections and answers no TLS handshake', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-ends-'))
  const links: Socket[] = []
  const member = createServer((link) => links.push(link))
  await new Promise<void>((listening) => member.listen(0, '127.0.0.1', listening))
  const port = portOf(member)
  const closed = createServer()
  await new Promise<void>((listening) => closed.listen(0, '127.0.0.1', listening))
  const sshPort = portOf(closed)
  await new Promise((done) => closed.close(done))
  try {
    await createAuthority(join(directory, 'pki'), 'test')
    const inventory = join(directory, 'inventory.yaml')
    writeFileSync(
      inventory,
      `inventory: 1
defaults: { ssh: { user: nobody, port: ${sshPort}, identity: none, knownHosts: none } }
hosts: { h1: { address: 127.0.0.1 } }
clusters:
  demo:
    etcd: { service: { manager: systemd }, scheme: https, clientPort: ${port}, peerPort: ${sshPort}, dataDir: /var/lib/etcd, config: { format: yaml, path: /etc/etcd.yaml } }
    members: { etcd-1: h1 }
    tls: { ca: pki/ca.crt }
`,
    )
    const argv = [resolve(__dirname, 'bootstrap.mjs'), 'inventory', 'check']
    const env = { ...process.env, QUORATE_INVENTORY: inventory }
    const said = await new Promise<string>((done, fail) => {
      const command = execFile(process.execPath, argv, { env, timeout: 60_000 }, (error, out, errors) =>
        error?.killed ? fail(new Error('It never ended.')) : done(`${command.exitCode} ${out}${errors}`),
      )
    })
    expect(said).toMatch(/^[12] /)
    expect(said).toMatch(/etcd-1\s+is\s+not\s+responding/)
  } finally {
    for (const link of links) link.destroy()
    member.close()
    rmSync(directory, { recursive: true, force: true })
  }
})

function portOf(server: Server): number {
  const at = server.address()
  return typeof at === 'object' && at !== null ? at.port : 0
}
