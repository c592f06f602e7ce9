import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { createBinaryFinder, type EtcdMinor } from '../../lab/programs/binaries.ts'
import { campaignTest, sampled } from '../support/breadth.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'
import { eventually, until } from '../support/until.ts'

/** Holds the script at its first successful read from a temporary etcd, until the test has used that etcd. */
const holdingEtcdctl = `#!/bin/sh
"$0.real" "$@" || exit
case "$*" in *quorate-throwaway) ;; *) exit 0 ;; esac
mv "$0.hold" "$0.held" 2>/dev/null || exit 0
printf '%s\\n' "$@" >"$0.new" && mv "$0.new" "$0.words"
while [ -e "$0.held" ]; do sleep 0.02; done
`

const nobody = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {}
const lost = { quorum: 'lost' } as const

describe.each<[EtcdMinor, boolean]>(
  sampled([
    ['3.6', true],
    ['3.4', false],
    ['3.4', true],
    ['3.5', false],
    ['3.7', false],
    ['3.7', true],
  ]),
)('a temporary etcd %s, with authentication in the data: %s', (minor, hasAuth) => {
  let at: LabActions
  let [open, wrapper, snapshot, revision, dials] = ['', '', '', 0, 0]
  const formerPeer = createServer((socket) => void (dials++, socket.destroy()))
  const etcdctl = (words: readonly string[], options = {}) =>
    spawnSync(join(open, 'etcdctl'), words, { encoding: 'utf8', cwd: '/', env: {}, ...options })
  const succeed = (words: readonly string[], input?: string) => {
    const { status, stdout, stderr } = etcdctl(words, { input })
    if (status !== 0) throw new Error(stderr)
    return stdout
  }

  beforeAll(async () => {
    at = await startLabActions({ minor, members: 1, spares: 0, environment: { ETCD_LOGGER: 'zap' } })
    open = fs.mkdtempSync(join(tmpdir(), 'quorate-open-'))
    fs.chmodSync(open, 0o755)
    fs.copyFileSync((await createBinaryFinder().etcd(minor)).etcdctl, join(open, 'etcdctl'))
    const { address, clientPort, layout } = at.lab.host('h1')
    const live = (...words: string[]) => succeed([`--endpoints=${address}:${clientPort}`, ...words])
    live('put', 'secret', 'CANARY')
    live('put', 'lock', 'held', `--lease=${live('lease', 'grant', '600').split(' ')[1]}`)
    // Go connects to loopback addresses without a proxy. It does not count 0.0.0.0 as one.
    await once(formerPeer.listen(0, '127.0.0.1'), 'listening')
    const peer = `http://0.0.0.0:${(formerPeer.address() as AddressInfo).port}`
    // etcd 3.4 keeps a learner when it is forced.
    if (minor !== '3.4') live('member', 'add', 'gone', '--learner', `--peer-urls=${peer}`)
    if (hasAuth)
      for (const line of ['user add root:pw', 'user grant-role root root', 'auth enable'])
        live(...line.split(' '))
    const login = hasAuth ? ['--user=root:pw'] : []
    // The last entry of a log may be uncommitted, so it is dropped when the member is forced.
    for (let more = 0; more < 2; more++) live(...login, 'alarm', 'list')
    snapshot = join(at.root, 'snapshot.db')
    live(...login, 'snapshot', 'save', snapshot)
    revision = JSON.parse(live(...login, 'get', 'secret', '-w', 'json')).header.revision
    await at.lab.kill('h1')
    wrapper = join(layout.bin, 'etcdctl')
    fs.renameSync(wrapper, `${wrapper}.real`)
    fs.writeFileSync(wrapper, holdingEtcdctl, { mode: 0o755 })
  })
  afterAll(async () => {
    formerPeer.close()
    await at?.close()
    fs.rmSync(open, { recursive: true, force: true })
  })

  /** Runs an action, and calls `visit` with Quorate's flags for etcdctl as soon as its temporary etcd serves. */
  async function during<Result>(visit: (access: string[]) => unknown, act: () => Promise<Result>) {
    fs.writeFileSync(`${wrapper}.hold`, '')
    const acting = act()
    const state = { isOver: false }
    const settled = acting.catch(() => undefined).then(() => (state.isOver = true))
    await until('a temporary etcd', () => state.isOver || fs.existsSync(`${wrapper}.words`))
    if (state.isOver) throw new Error(`No temporary etcd served: ${JSON.stringify(await acting)}`)
    try {
      const words = fs.readFileSync(`${wrapper}.words`, 'utf8').split('\n')
      await visit(words.filter((word) => /^--(endpoints|cacert|cert|key)=/.test(word)))
    } finally {
      for (const file of ['words', 'held']) fs.rmSync(`${wrapper}.${file}`)
      await settled
    }
    return acting
  }

  function expectClosed(access: readonly string[]): void {
    const key = access.find((word) => word.startsWith('--key='))?.slice(6) ?? ''
    const [pid] = fs.readFileSync(key.replace(/\.keys\/key$/, ''), 'utf8').split(' ')
    const command = spawnSync('ps', ['-ww', '-o', 'args=', '-p', pid ?? ''], { encoding: 'utf8' }).stdout
    const listening = [...command.matchAll(/--listen-\S+ https:\/\/(\S+)/g)].map(([, address]) => address)
    expect(listening).toHaveLength(2)
    expect(succeed([...access, 'get', 'secret'])).toContain('CANARY')
    const curl = (...words: string[]) =>
      spawnSync('curl', ['-qfsk', '--http1.1', '--noproxy', '*', '-m', '10', ...words], {
        cwd: '/',
        ...(words.length === 1 && nobody),
      }).status
    for (const address of listening) {
      expect(curl('--cert', key.replace(/key$/, 'crt'), '--key', key, `https://${address}/version`)).toBe(0)
      for (const path of ['version', 'metrics', 'members', 'raft/probing', 'debug/vars', 'v2/keys'])
        for (const scheme of ['http', 'https'])
          expect(curl(`${scheme}://${address}/${path}`)).toBeGreaterThan(0)
    }
    for (const scheme of ['http', 'https']) {
      const flags = [
        `--endpoints=${scheme}://${listening[0]}`,
        '--insecure-skip-tls-verify',
        '--command-timeout=300ms',
      ]
      expect(etcdctl([...flags, 'get', 'secret'], nobody).status).toBeGreaterThan(0)
    }
    if ('uid' in nobody) expect(spawnSync('cat', [key], { cwd: '/', ...nobody }).status).toBe(1)
    const secret = fs.readFileSync(key, 'utf8').split('\n')[1] ?? ''
    expect(
      spawnSync('ps', ['-eww', '-o', 'args='], { encoding: 'utf8', maxBuffer: 2 ** 28 }).stdout.includes(
        secret,
      ),
    ).toBe(false)
  }

  const plant = (line: string) => (access: string[]) => succeed([...access, ...line.split(' ')])
  const plantTxn = (access: string[]) => succeed([...access, 'txn'], '\nput planted 1\n\n\n')
  let runs = 0
  const replace = () =>
    at.act(
      'leases.replace',
      { host: 'h1', path: snapshot, revision, hosts: ['h1'] },
      { run: `leases-${++runs}` },
    )

  test('a drill is closed to other users', async () => {
    const { sha256 } = await at.act('snapshot.verify', { host: 'h1', path: snapshot })
    const drill = () => at.act('backup.drill', { host: 'h1', path: snapshot, sha256, sample: 0 })
    expect(await during(expectClosed, drill)).toMatchObject({ revision, keys: 2 })
  })

  test('so is the editing of a snapshot', async () => {
    expect(await during(expectClosed, replace)).toMatchObject({ revision: revision + 1, addedKeys: 0 })
  })

  test.each([
    ['transaction', plantTxn],
    ['lease grant', plant('lease grant 600')],
    ['users or roles', plant('role add planted')],
  ])('a snapshot with a foreign change (%s) is not saved', async (kind, visit) => {
    await expect(during(visit, replace)).rejects.toThrow(`1 change that Quorate did not make (${kind})`)
    const files = fs.readdirSync(join(at.lab.host('h1').layout.workDir, 'restore'))
    expect(files.filter((name) => name.startsWith(`leases-${runs}.h1.edited`))).toEqual([])
  })

  test('a survivor with a foreign write is refused, and the retry is closed to users and former peers', async () => {
    const attempt = () => at.act('survivor.try', { host: 'h1' }, { step: 'try' })
    dials = 0
    await expect(during(plant('put planted 1'), attempt)).rejects.toThrow('did not make (put)')
    expect(await during(expectClosed, attempt)).toMatchObject({ result: { revision, keys: 2 } })
    expect(dials).toBe(0)
  })

  campaignTest("a lease that ends in the copy does not change the survivor's figures", async () => {
    const revoke = (access: string[]) => {
      const lease = succeed([...access, 'lease', 'list']).split('\n')[1]
      plant(`lease revoke ${lease}`)(access)
    }
    const { result: tried } = await during(revoke, () => at.act('survivor.try', { host: 'h1' }))
    expect(tried).toMatchObject({ revision, keys: 2 })
  })

  campaignTest(
    "a member's own data is closed to other users, and stays refused after a foreign write",
    async () => {
      const force = (run: string) => () => at.act('survivor.force', { host: 'h1' }, { ...lost, run })
      const leases = () => at.act('survivor.leases', { host: 'h1' }, { ...lost, run: 'forced' })
      expect(await during(expectClosed, force('forced'))).toMatchObject({ revision, keys: 2 })
      expect(await during(expectClosed, leases)).toMatchObject({ revision: revision + 1 })
      await expect(during(plantTxn, leases)).rejects.toThrow(
        '1 change that Quorate did not make (transaction)',
      )
      await expect(leases()).rejects.toThrow(/1 change .* Do not start etcd/)
      await expect(during(plant('role add planted'), force('again'))).rejects.toThrow('(users or roles)')
      await expect(force('again')()).rejects.toThrow('(users or roles)')
    },
  )

  campaignTest('the expiry of a lease is no foreign write', async () => {
    const { address, clientPort } = at.lab.host('h1')
    const live = [`--endpoints=${address}:${clientPort}`, ...(hasAuth ? ['--user=root:pw'] : [])]
    await at.lab.run('h1', 'etcd-start')
    const lease = (await eventually(async () => plant('lease grant 4')(live))).split(' ')[1]
    for (const line of [`put brief 1 --lease=${lease}`, 'alarm list', 'alarm list']) plant(line)(live)
    await at.lab.kill('h1')
    const awaitExpiry = (access: string[]) => until('the expiry', () => plant('get brief')(access) === '')
    const force = () => at.act('survivor.force', { host: 'h1' }, { ...lost, run: 'expiring' })
    expect(await during(awaitExpiry, force)).toMatchObject({ peerUrls: [expect.any(String)] })
  })
})
