import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { describeOnKubeadm } from '../../hosts/world.ts'

const repository = resolve(__dirname, '../../..')

/** Runs the "Rehearse it" section of docs/how-to/kubernetes.md in a shell that is configured for a real deployment. */
describeOnKubeadm('the rehearsal of the page about Kubernetes', () => {
  const root = mkdtempSync(join(tmpdir(), 'quorate-rehearsal-'))
  const real = join(root, 'real')
  const env = {
    ...process.env,
    PATH: `${root}:${process.env['PATH']}`,
    QUORATE_HOME: join(root, 'home'),
    QUORATE_INVENTORY: `${real}/inventory.yaml`,
    QUORATE_STATE: real,
    QUORATE_POLICY: `${real}/policy.yaml`,
    TEMPORAL_ADDRESS: 'no address',
    TEMPORAL_NAMESPACE: 'real',
  }
  const type = (script: string, typed = '') =>
    new Promise<{ failed: boolean; out: string }>((done) => {
      const shell = execFile('sh', ['-ec', script], { env, cwd: root }, (error, out, err) =>
        done({ failed: error !== null, out: `${out}${err}` }),
      )
      shell.stdin?.end(typed)
    })
  afterAll(async () => {
    await type('quorate lab hosts down')
    rmSync(root, { recursive: true, force: true })
  })

  test('it works as written, and uses nothing of the real set-up', async () => {
    mkdirSync(real)
    symlinkSync(join(repository, 'cli/bootstrap.mjs'), join(root, 'quorate'))
    const page = readFileSync(join(repository, 'docs/how-to/kubernetes.md'), 'utf8')
    const section = /^## Rehearse it\n(.*?)^## /ms.exec(page)?.[1] ?? ''
    const [outside = '', ...inside] = [...section.matchAll(/^```sh\n(.*?)^```/gms)].map(([, block]) => block)
    const { failed, out } = await type(outside.replaceAll('sudo ', ''), inside.join(''))
    expect(out).toMatch(
      /etcd-replace-member.*acknowledgeUnreachable=h3.*has replaced h3.*fenced on h3.*Stopped the hosts lab/s,
    )
    expect({ failed, real: readdirSync(real) }).toEqual({ failed: false, real: [] })
  })
})
