import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import {
  appendFileSync,
  chmodSync,
  chownSync,
  existsSync,
  lstatSync,
  statSync,
  mkdirSync,
  openSync,
  closeSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from '@jest/globals'
import type { Host, Inventory } from '../../../dsl/inventory/inventory.ts'
import { type HostsFixture, launchHosts } from '../../../lab/ssh-host/fixture.ts'
import { type LinkProxy, proxyTo } from '../../../test/support/link-proxy.ts'
import { hostNamed } from '../../common/look-up.ts'
import { copyAhead, copyAndCompare, copyExactly, type CopyRequest, type CopyResult } from './copy.ts'
import { authorizeArgv } from './copy-key.ts'
import { blockBytes, incomingMark, UnfitDirectory } from './copy-manifest.ts'
import { receiveArgv } from './copy-script.ts'
import { takeOver, type Transfer } from './copy-transfer.ts'
import { type CommandObserver, createHosts, type Hosts, SshHost } from '../ssh/hosts.ts'
import { sampled, campaignTest } from '../../../test/support/breadth.ts'

let lab: HostsFixture
let hosts: Hosts
let source: string
let target: string
let number = 0

beforeAll(async () => {
  lab = await launchHosts(['a', 'b'])
  appendFileSync(keysOfB(), '# mine\nssh-ed25519 AAAAother other@somewhere')
})
afterAll(() => lab.stop())
beforeEach(() => {
  hosts = createHosts(lab.inventory)
  number++
  source = join(lab.home('a'), `data ${number}`)
  target = join(lab.home('b'), `data '${number}'`)
  makeDataDirectory(source)
})
afterEach(async () => {
  await hosts.close()
  for (const path of [source, target]) rmSync(path, { recursive: true, force: true })
  expect(readFileSync(keysOfB(), 'utf8')).toMatch(
    /^ssh-ed25519 \S+ quorate-test\n# mine\nssh-ed25519 AAAAother other@somewhere\n?$/,
  )
})

const keysOfB = (): string => join(lab.home('b'), '.ssh', 'authorized_keys')

function makeDataDirectory(root: string): void {
  mkdirSync(join(root, 'member', 'snap'), { recursive: true, mode: 0o700 })
  mkdirSync(join(root, 'member', 'wal'), { mode: 0o700 })
  write(root, 'member/snap/db', randomBytes(3 * blockBytes + 1000))
  write(root, 'member/wal/0.wal', Buffer.concat([randomBytes(5000), Buffer.alloc(2 * blockBytes)]))
  write(root, 'member/wal/empty', Buffer.alloc(0))
}

const write = (root: string, path: string, content: Buffer | string): void =>
  writeFileSync(join(root, path), content, { mode: 0o600 })

const requestWith = (change: Partial<CopyRequest> = {}, from = hosts): CopyRequest => ({
  from: from.host('a'),
  fromPath: source,
  to: from.host('b'),
  toPath: target,
  key: `copy-${number}`,
  ...change,
})

const copy = (change: Partial<CopyRequest> = {}, from = hosts): Promise<CopyResult> =>
  copyExactly(requestWith(change, from))

/** Returns the mode, owner and content of every file. */
function contents(root: string): Readonly<Record<string, unknown>> {
  const paths = readdirSync(root, { recursive: true, encoding: 'utf8' })
  return Object.fromEntries(['', ...paths].toSorted().map((path) => [path, describeFile(join(root, path))]))
}

function describeFile(path: string): unknown {
  const { mode, uid, gid, size } = lstatSync(path)
  const content = lstatSync(path).isFile()
    ? createHash('sha256').update(readFileSync(path)).digest('hex')
    : ''
  return { mode: mode.toString(8), uid, gid, size: content === '' ? 0 : size, content }
}

const bigBytes = 8 * blockBytes
/** An offset inside the file `big`, which is sent first. */
const middleBytes = 5 * blockBytes
/** The number of bytes that a first copy with `big` sends. */
const firstCopyBytes = bigBytes + 4 * blockBytes + 1000
const totalBytes = 5 * blockBytes + 6000

test.each(['direct', 'relay'] as const)(
  'a first copy, %s: both ends are identical, and no temporary files are left',
  async (transport) => {
    const result = await copy({ transport })
    expect(result).toMatchObject({ files: 3, bytesTotal: totalBytes, via: transport })
    expect(result.digest).toMatch(/^[0-9a-f]{64}$/)
    expect(contents(target)).toEqual(contents(source))
    expect(readdirSync(join(lab.home('a'), 'quorate', 'transfers'))).toEqual([])
    expect(readdirSync(join(lab.home('b'), 'quorate', 'transfers'))).toEqual([])
  },
)

test.each([
  ['uses the connection of the copy before', false],
  ['logs in again if the connection of the copy before has died', true],
])('an exact copy %s, and closes it', async (_name, dies) => {
  const cwd = join(lab.home('a'), 'quorate', 'transfers')
  const links = () => readdirSync(cwd).filter((name) => name.endsWith('.link'))
  const master = () => {
    const args = ['-F', '/dev/null', '-S', links()[0] ?? 'none', '-O', 'check', 'b']
    return Number(/pid=(\d+)/.exec(spawnSync('ssh', args, { cwd, encoding: 'utf8' }).stderr)?.[1])
  }
  await copyAhead(requestWith({ key: `warm-${number}` }))
  expect(readFileSync(keysOfB(), 'utf8')).not.toContain('quorate-copy')
  const first = master()
  expect(first).toBeGreaterThan(0)
  if (dies) process.kill(first, 'SIGKILL')
  write(source, 'member/wal/1.wal', 'more')
  let second = NaN
  const result = await copy({
    onProgress({ phase }) {
      if (phase === 'proving') second = master()
    },
  })
  expect(result).toMatchObject({ via: 'direct', bytesSent: 4 })
  expect(contents(target)).toEqual(contents(source))
  expect(second).toBeGreaterThan(0)
  expect(second !== first).toBe(dies)
  expect(links()).toEqual([])
})

test('blocks of zeros are not sent', async () => {
  expect((await copy()).bytesSent).toBe(4 * blockBytes + 1000)
})

test('a second copy sends nothing', async () => {
  const first = await copy()
  expect(await copy()).toMatchObject({ bytesSent: 0, bytesTotal: totalBytes, digest: first.digest })
})

test('modes, unusual names and (as root) owners are copied', async () => {
  for (const name of ['-rf', 'a  b ', "it's", '"q"', '$HOME', '*', 'ü😀', 'back\\slash', '%s'])
    write(source, name, name)
  mkdirSync(join(source, 'shared dir'))
  chmodSync(join(source, 'shared dir'), 0o2750)
  chmodSync(join(source, '-rf'), 0o640)
  if (process.getuid?.() === 0) chownSync(join(source, '*'), 12345, 54321)
  await copy()
  expect(contents(target)).toEqual(contents(source))
})

test('after a copy without verify, the final copy sends only the changes', async () => {
  write(source, 'gone', 'x')
  mkdirSync(join(source, 'gone-too', 'deep'), { recursive: true })
  write(source, 'gone-too/deep/file', 'x')
  write(source, 'turned', 'a file')
  const warm = await copyAhead(requestWith({ key: 'warm' }))
  expect(warm).toMatchObject({ digest: '', bytesSent: warm.bytesTotal })
  expect(existsSync(join(target, incomingMark))).toBe(true)
  overwrite(join(source, 'member/snap/db'), blockBytes + 10, 'changed')
  truncateSync(join(source, 'member/wal/0.wal'), 3000)
  for (const path of ['gone', 'gone-too', 'turned']) rmSync(join(source, path), { recursive: true })
  mkdirSync(join(source, 'turned'))
  write(source, 'new', 'new')
  chmodSync(join(source, 'member'), 0o750)
  const final = await copy()
  expect(contents(target)).toEqual(contents(source))
  expect(final.bytesSent).toBe(blockBytes + 3000 + 3)
  expect(existsSync(join(target, incomingMark))).toBe(false)
})

test('the caller may compare the copy: what differs is sent again', async () => {
  const answers: boolean[] = []
  const verify = async (): Promise<boolean> => {
    if (answers.length === 0) overwrite(join(target, 'member/snap/db'), 5, 'rot')
    answers.push(JSON.stringify(contents(source)) === JSON.stringify(withoutMark(contents(target))))
    return answers.at(-1) ?? false
  }
  expect(await copyAndCompare(requestWith(), verify)).toMatchObject({
    digest: '',
    bytesSent: totalBytes + blockBytes,
  })
  expect(answers).toEqual([false, true])
  expect(contents(target)).toEqual(contents(source))
  expect(await copyAndCompare(requestWith(), verify)).toMatchObject({ bytesSent: 0 })
})

const withoutMark = ({ [incomingMark]: _mark, ...others }: Readonly<Record<string, unknown>>) => others

test('files may change and disappear during a copy ahead', async () => {
  const change = (): void => {
    rmSync(join(source, 'member/wal/0.wal'), { force: true })
    truncateSync(join(source, 'member/snap/db'), blockBytes)
    write(source, 'member/wal/1.wal', 'new')
  }
  await copyAhead(requestWith({ onProgress: ({ phase }) => void (phase === 'sending' && change()) }))
  await copy()
  expect(contents(target)).toEqual(contents(source))
})

test('a copy fails and stays incomplete if the caller never finds it identical', async () => {
  await expect(copyAndCompare(requestWith(), async () => false)).rejects.toThrow(
    /still differs .* after 4 passes/,
  )
  expect(existsSync(join(target, incomingMark))).toBe(true)
})

test('a byte that changed at the destination is detected and corrected', async () => {
  await copyAhead(requestWith({ key: 'warm' }))
  overwrite(join(target, 'member/snap/db'), 2 * blockBytes, 'rot')
  expect((await copy()).bytesSent).toBe(blockBytes)
  expect(contents(target)).toEqual(contents(source))
})

test('the verification detects a byte that changed after it was sent', async () => {
  let proofs = 0
  const rotOnce = (): void => void (proofs++ === 0 && overwrite(join(target, 'member/snap/db'), 5, 'rot'))
  await copy({ onProgress: ({ phase }) => void (phase === 'proving' && rotOnce()) })
  expect(proofs).toBe(2)
  expect(contents(target)).toEqual(contents(source))
})

test('the copy fails if the destination changes again and again', async () => {
  let proofs = 0
  const rot = (): void => overwrite(join(target, 'member/snap/db'), 5, `rot ${proofs++}`)
  await expect(
    copy({ onProgress: ({ phase }) => void (phase === 'proving' && rot()) }),
  ).rejects.toMatchObject({
    name: 'ActionError',
    message: expect.stringMatching(
      /still differs from .* after 4 passes\. They differ in member\/snap\/db\./,
    ),
  })
  expect(existsSync(join(target, incomingMark))).toBe(true)
})

test('worker killed during a direct copy: the send job continues, and the next attempt waits for it', async () => {
  const link = await slowLink()
  await link.killWorkerInTheMiddle('direct')
  link.proxy.resume()
  const result = await copy({}, link.hosts)
  expect(contents(target)).toEqual(contents(source))
  expect(result.bytesSent).toBe(firstCopyBytes)
  expect(sendings()).toBe(1)
  await link.close()
})

campaignTest('worker and send job killed: the copy resumes', async () => {
  const link = await slowLink()
  await link.killWorkerInTheMiddle('direct')
  killSending()
  link.proxy.resume()
  const result = await copy({}, link.hosts)
  expect(contents(target)).toEqual(contents(source))
  expect(result.bytesSent).toBeLessThanOrEqual(firstCopyBytes - 2 * blockBytes)
  expect(sendings()).toBe(2)
  await link.close()
})

campaignTest('worker killed during a relay: the copy resumes', async () => {
  const link = await slowLink()
  await link.killWorkerInTheMiddle('relay')
  link.proxy.resume()
  const result = await copy({ transport: 'relay' }, link.hosts)
  expect(contents(target)).toEqual(contents(source))
  expect(result.bytesSent).toBeLessThanOrEqual(firstCopyBytes - 2 * blockBytes)
  await link.close()
})

test.each(sampled(['direct', 'relay']))(
  'connections broken during a copy, %s: it resumes by itself',
  async (transport) => {
    const link = await slowLink()
    const copying = copy({ transport }, link.hosts)
    await until('the middle', link.proxy.stalled)
    await lab.processes['a']?.dropConnections()
    await lab.processes['b']?.dropConnections()
    await until('the links are cut', () => !link.proxy.stalled())
    link.proxy.resume()
    const result = await copying
    expect(contents(target)).toEqual(contents(source))
    expect(result.bytesSent).toBeLessThan(1.5 * result.bytesTotal)
    await link.close()
  },
)

test('without ssh on the source, the copy goes through the worker and gives the reason', async () => {
  const bare = await launchHosts(['a', 'b'], { path: toolsWithoutSsh() })
  const through = createHosts(bare.inventory)
  try {
    const [fromPath, toPath] = [join(bare.home('a'), 'data'), join(bare.home('b'), 'data')]
    makeDataDirectory(fromPath)
    const result = await copy({ fromPath, toPath }, through)
    expect(result).toMatchObject({ via: 'relay', viaBecause: 'ssh is not installed on the source host' })
    expect(contents(toPath)).toEqual(contents(fromPath))
    await expect(copy({ fromPath, toPath: `${toPath}2`, transport: 'direct' }, through)).rejects.toThrow(
      /a cannot send to b: ssh is not installed/,
    )
    expect(readFileSync(join(bare.home('b'), '.ssh', 'authorized_keys'), 'utf8')).not.toContain(
      'quorate-copy',
    )
  } finally {
    await through.close()
    await bare.stop()
  }
})

test('a source that could not send is not asked again for the last pass, also by another worker', async () => {
  const bare = await launchHosts(['a', 'b'], { path: toolsWithoutSsh() })
  const [fromPath, toPath] = [join(bare.home('a'), 'data'), join(bare.home('b'), 'data')]
  const jobs: string[] = []
  const onCommand: CommandObserver = async ({ kind, host }) => {
    if (kind === 'job') jobs.push(host)
    return async () => undefined
  }
  try {
    makeDataDirectory(fromPath)
    for (const pass of [copyAhead, copyExactly]) {
      const worker = createHosts(bare.inventory)
      writeFileSync(join(fromPath, 'changed'), pass.name)
      const [from, to] = [worker.host('a', { onCommand }), worker.host('b')]
      try {
        const result = await pass({ from, fromPath, to, toPath, key: pass.name })
        expect(result).toMatchObject({ via: 'relay', viaBecause: 'ssh is not installed on the source host' })
      } finally {
        await worker.close()
      }
    }
    expect(jobs).toEqual(['a'])
    expect(readdirSync(join(bare.home('a'), 'quorate/transfers'))).toEqual([])
  } finally {
    await bare.stop()
  }
})

test('with sudo at both ends, the receiver runs as root', async () => {
  const tools = join(lab.dir, 'with-sudo')
  mkdirSync(tools)
  const log = join(lab.dir, 'sudo-log')
  const script = `#!/bin/sh\n[ "$1 $2" = "-n --" ] || exit 1\nshift 2\necho "$4 $5 $6" >>${log}\nexec env -i PATH="$PATH" "$@"\n`
  writeFileSync(join(tools, 'sudo'), script, { mode: 0o755 })
  const rooted = await launchHosts(['a', 'b'], { path: `${tools}:${process.env['PATH']}` })
  const entries = Object.entries(rooted.inventory.hosts)
  const withSudo = entries.map(([name, host]) => [name, { ...host, ssh: { ...host.ssh, sudo: true } }])
  const through = createHosts({ ...rooted.inventory, hosts: Object.fromEntries(withSudo) })
  try {
    const [fromPath, toPath] = [join(rooted.home('a'), 'data'), join(rooted.home('b'), 'data')]
    makeDataDirectory(fromPath)
    expect(await copy({ fromPath, toPath }, through)).toMatchObject({ via: 'direct' })
    expect(contents(toPath)).toEqual(contents(fromPath))
    expect(readFileSync(log, 'utf8')).toMatch(/put 1 0/)
    expect(readFileSync(join(rooted.home('b'), '.ssh', 'authorized_keys'), 'utf8')).not.toContain(
      'quorate-copy',
    )
  } finally {
    await through.close()
    await rooted.stop()
  }
})

test('authorized_keys is not changed if it is a link', async () => {
  const elsewhere = join(lab.home('b'), 'keys-elsewhere')
  renameSync(keysOfB(), elsewhere)
  symlinkSync(elsewhere, keysOfB())
  try {
    expect(await copy()).toMatchObject({ via: 'relay', viaBecause: expect.stringContaining('is a symlink') })
  } finally {
    renameSync(elsewhere, keysOfB())
  }
})

test('the temporary key expires, and works only from the source', async () => {
  let seen = ''
  const look = setInterval(
    () => (seen = /^.*quorate-copy.*$/m.exec(readFileSync(keysOfB(), 'utf8'))?.[0] ?? seen),
    2,
  )
  await copy().finally(() => clearInterval(look))
  expect(seen).toMatch(/^expiry-time="\d{12}",from="127\.0\.0\.1,[^"]*",restrict,command="/)
})

test.each([
  ['removed', []],
  ['added', ['restrict', 'ssh-ed25519 AAAAnew']],
] as const)('authorized_keys stays whole if there is no room when a key is %s', async (_, entry) => {
  const home = join(lab.dir, `full-${number}`)
  const text = `${'ssh-ed25519 AAAAmine me@here\n'.repeat(200)}ssh-ed25519 AAAAcopy tag\n`
  mkdirSync(join(home, '.ssh'), { recursive: true })
  write(home, '.ssh/authorized_keys', text)
  const argv = entry.length === 0 ? authorizeArgv('tag') : authorizeArgv('tag', ...entry)
  const limited = ['-c', 'trap "" XFSZ; ulimit -f 1; exec "$@"', 'sh', ...argv]
  expect(spawnSync('sh', limited, { env: { ...process.env, HOME: home } }).status).toBe(1)
  expect(readFileSync(join(home, '.ssh/authorized_keys'), 'utf8')).toBe(text)
  expect(readdirSync(join(home, '.ssh'))).toEqual(['authorized_keys'])
})

test('if the lock of authorized_keys cannot be made, the copy goes through the worker', async () => {
  const lock = join(lab.home('b'), '.ssh', '.quorate-lock')
  writeFileSync(lock, '')
  const result = await copy().finally(() => rmSync(lock))
  expect(result).toMatchObject({ via: 'relay', viaBecause: expect.stringContaining('.quorate-lock') })
})

const withB = (change: (b: Host) => Host): Hosts =>
  createHosts({
    ...lab.inventory,
    hosts: { ...lab.inventory.hosts, b: change(hostNamed(lab.inventory, 'b')) },
  })

test('the inventory can choose the relay', async () => {
  const through = withB((b) => ({ ...b, ssh: { ...b.ssh, copy: 'relay' } }))
  const result = await copy({}, through)
  await through.close()
  expect(result).toMatchObject({ via: 'relay', viaBecause: 'the inventory sets ssh.copy to relay for b' })
})

test('two hosts that are one machine copy, and each runs its own job with the same key', async () => {
  const through = withB(() => ({ ...hostNamed(lab.inventory, 'a'), name: 'b' }))
  try {
    expect(await copy({}, through)).toMatchObject({ via: 'direct' })
    expect(contents(target)).toEqual(contents(source))
    const echo = (word: string) =>
      Promise.all(['a', 'b'].map((name) => through.host(name).job('same', { argv: ['echo', word, name] })))
    for (const word of ['first', 'second'])
      expect((await echo(word)).map(({ stdout }) => stdout)).toEqual(['first a\n', 'first b\n'])
  } finally {
    await through.close()
  }
})

test("a link is followed, and lost+found and Quorate's own copies are left out", async () => {
  const expected = contents(source)
  for (const name of ['lost+found', '.quorate-old']) mkdirSync(join(source, name))
  symlinkSync('nowhere', join(source, 'lost+found', 'odd'))
  await copy({ fromPath: linkTo(source) })
  expect(contents(target)).toEqual(expected)
})

test.each(['direct', 'relay'] as const)(
  'a login that prints does not disturb commands, jobs and a %s copy',
  async (transport) => {
    const shell = join(lab.dir, `chatty-${transport}`)
    const chatter = `echo Welcome; printf '12 out'; echo 'stty: no terminal' >&2; trap 'echo Goodbye' EXIT`
    writeFileSync(shell, `#!/bin/sh\n${chatter}\neval "$2"\n`, { mode: 0o755 })
    const chatty = await launchHosts(['a', 'b'], { shell })
    const through = createHosts(chatty.inventory)
    try {
      const [a, argv] = [through.host('a'), ['sh', '-c', 'echo out; echo err >&2']]
      for (const ran of [a.exec({ argv }), a.exec({ argv, reads: true }), a.job('job', { argv })])
        expect(await ran).toMatchObject({ code: 0, stdout: 'out\n', stderr: 'err\n' })
      expect(await copy({ transport }, through)).toMatchObject({ via: transport })
      expect(contents(target)).toEqual(contents(source))
      writeFileSync(shell, '#!/bin/sh\necho Please log in as ubuntu\n')
      await expect(a.exec({ argv })).rejects.toThrow(/no command ran.*Please log in as ubuntu/)
    } finally {
      await through.close()
      await chatty.stop()
    }
  },
)

test.each<[string, () => Partial<CopyRequest>, RegExp]>([
  ['a source that is not there', () => ({ fromPath: `${source}-not` }), /-not on a: it does not exist/],
  ['a source that is a file', () => ({ fromPath: join(source, 'member/snap/db') }), /is not a directory/],
  ['a source with a link inside', () => withLinkInside(), /contains \.\/member\/wal2, which is neither/],
  ['a name with a newline', () => withNewline(), /control characters/],
  ['a source that is an incomplete copy', () => withMark(), /itself an incomplete copy/],
  [
    'a destination with other files',
    () => withForeign(),
    /not from an unfinished copy \(precious, 1 entries\)/,
  ],
  ['a relative path', () => ({ toPath: 'data' }), /not an absolute directory path/],
  ['a path with ..', () => ({ toPath: '/x/../y' }), /not an absolute directory path/],
])('%s is refused, and nothing is changed', async (_name, change, message) => {
  const request = change()
  const before = existsSync(target) ? contents(target) : undefined
  const copying = copy(request)
  await expect(copying).rejects.toThrow(UnfitDirectory)
  await expect(copying).rejects.toThrow(message)
  expect(existsSync(target) ? contents(target) : undefined).toEqual(before)
})

test('a receiver accepts only known file numbers with the current token', async () => {
  const transfer = transferOf()
  const to = transfer.to
  const token = await takeOver(transfer, ['file'], [{ kind: 'directory', path: '.' }])
  const receive = async (request: string, word = token): Promise<number> =>
    (await to.exec({ argv: [...receiveArgv(transfer.toDir, word), request], stdin: 'data' })).code
  expect(await receive('hello')).toBe(0)
  for (const odd of [
    '',
    'sh',
    'put',
    'put 1',
    'put 2 0',
    'put 0 0',
    'put ../x 0',
    'put 1 -1',
    'put 1;id 0',
    '$(id)',
  ]) {
    expect([odd, await receive(odd)]).toEqual([odd, 78])
  }
  expect(await receive('put 1 0', 'another')).toBe(77)
  expect(await receive('as another put 1 0')).toBe(77)
  expect(await receive('as', 'another')).toBe(77)
  expect(await receive(`as ${token} hello`, 'another')).toBe(0)
  expect(existsSync(join(target, 'file'))).toBe(false)
  expect(await receive('put 1 0')).toBe(0)
  expect(readFileSync(join(target, 'file'), 'utf8')).toBe('data')
})

test('a new pass kills the receivers of an old one', async () => {
  const transfer = transferOf()
  const token = await takeOver(transfer, ['file'], [{ kind: 'directory', path: '.' }])
  const stale = transfer.to.exec({
    argv: [
      'sh',
      '-c',
      '(echo begun; sleep 60) | "$@"',
      'sh',
      ...receiveArgv(transfer.toDir, token),
      'put 1 0',
    ],
    timeoutMs: 50_000,
  })
  await until('the old one writes', () => existsSync(join(target, 'file')))
  const after = await takeOver(transfer, [], [])
  const old = await transfer.to.exec({
    argv: [...receiveArgv(transfer.toDir, token), 'put 1 0'],
    stdin: 'late',
  })
  expect([old.code, after === token]).toEqual([77, false])
  expect(readdirSync(transfer.toDir).filter((name) => name.startsWith('receiver.'))).toEqual([])
  await hosts.close()
  await stale.catch(() => {})
})

function transferOf(): Transfer {
  const [from, to] = [hosts.host('a'), hosts.host('b')]
  if (!(from instanceof SshHost) || !(to instanceof SshHost)) throw new Error('expected hosts over SSH')
  return {
    from,
    to,
    fromPath: source,
    toPath: target,
    key: 'k',
    fromDir: join(lab.home('a'), 'quorate', 'transfers', 'hand'),
    toDir: join(lab.home('b'), 'quorate', `by-hand-${number}`),
    tag: 'quorate-copy-hand',
    bytesPerSecond: 0,
    report: () => {},
  }
}

const linkTo = (path: string): string => {
  symlinkSync(path, `${path}-link`)
  return `${path}-link`
}
const withLinkInside = (): Partial<CopyRequest> => {
  symlinkSync('/tmp', join(source, 'member', 'wal2'))
  return {}
}
const withNewline = (): Partial<CopyRequest> => {
  write(source, 'a\nb', '')
  return {}
}
const withMark = (): Partial<CopyRequest> => {
  write(source, incomingMark, '')
  return {}
}
const withForeign = (): Partial<CopyRequest> => {
  mkdirSync(target)
  write(target, 'precious', 'keep')
  return {}
}

function overwrite(path: string, position: number, text: string): void {
  const file = openSync(path, 'r+')
  writeSync(file, text, position)
  closeSync(file)
}

const jobsOfA = (): string => join(lab.home('a'), 'quorate', 'jobs')
const sendingJobs = (): readonly string[] =>
  readdirSync(jobsOfA()).filter((name) => name.startsWith(`copy-${number}.send-`))
/** Returns how many times send jobs were started on the source. */
const sendings = (): number =>
  sendingJobs().reduce(
    (sum, name) => sum + readFileSync(join(jobsOfA(), name, 'started'), 'utf8').split('\n').length - 1,
    0,
  )

function killSending(): void {
  for (const name of sendingJobs()) {
    const pid = Number(readFileSync(join(jobsOfA(), name, '1', 'pid'), 'utf8').split(' ')[0])
    process.kill(-pid, 'SIGKILL')
  }
}

interface SlowLink {
  readonly proxy: LinkProxy
  readonly hosts: Hosts
  killWorkerInTheMiddle(transport: 'direct' | 'relay'): Promise<void>
  close(): Promise<void>
}

/** Puts a proxy in front of host b that stalls in the middle of a big file. */
async function slowLink(): Promise<SlowLink> {
  write(source, 'big', randomBytes(bigBytes))
  const b = lab.inventory.hosts['b']
  if (b === undefined) throw new Error('the lab has no host b')
  const proxy = await proxyTo(b.ssh.port)
  proxy.stallAfter(middleBytes)
  appendFileSync(b.ssh.knownHosts, `[127.0.0.1]:${proxy.port} ${lab.processes['b']?.publicKey}\n`)
  const inventory = {
    ...lab.inventory,
    hosts: { ...lab.inventory.hosts, b: { ...b, ssh: { ...b.ssh, port: proxy.port } } },
  }
  const through = createHosts(inventory)
  return {
    proxy,
    hosts: through,
    killWorkerInTheMiddle: async (transport) => {
      const worker = workerThatCopies(inventory, transport)
      await until('the middle', proxy.stalled)
      // Data that passed the proxy may not be on the destination's disk yet.
      await until('the destination holds two blocks', () => held(join(target, 'big')) >= 2 * blockBytes)
      await killed(worker)
    },
    close: async () => {
      await through.close()
      await proxy.close()
    },
  }
}

/** Returns the number of bytes allocated on disk, because a copied file has its full length from the start. */
function held(file: string): number {
  return (statSync(file, { throwIfNoEntry: false })?.blocks ?? 0) * 512
}

/** Starts a copy in a separate worker process, so that the test can kill it. */
function workerThatCopies(inventory: Inventory, transport: 'direct' | 'relay'): ChildProcess {
  const module = (name: string): string =>
    JSON.stringify(pathToFileURL(resolve(`dist/activities/host/${name}.js`)).href)
  const request = { fromPath: source, toPath: target, key: `copy-${number}`, transport }
  const script = `
    import { createHosts } from ${module('ssh/hosts')}
    import { copyExactly } from ${module('copy/copy')}
    const hosts = createHosts(${JSON.stringify(inventory)})
    await copyExactly({ ...${JSON.stringify(request)}, from: hosts.host('a'), to: hosts.host('b') })`
  return spawn(process.execPath, ['--input-type=module', '-e', script], { stdio: 'inherit' })
}

function killed(child: ChildProcess): Promise<void> {
  return new Promise((done) => {
    child.once('exit', () => done())
    child.kill('SIGKILL')
  })
}

function toolsWithoutSsh(): string {
  const directory = join(lab.dir, 'tools')
  if (existsSync(directory)) return directory
  mkdirSync(directory)
  for (const from of ['/bin', '/usr/bin']) {
    for (const tool of readdirSync(from)) {
      if (!tool.startsWith('ssh') && !existsSync(join(directory, tool)))
        symlinkSync(join(from, tool), join(directory, tool))
    }
  }
  return directory
}

async function until(what: string, holds: () => boolean, timeoutMs = 60_000): Promise<void> {
  const deadline = Date.now() + timeoutMs
  while (!holds()) {
    if (Date.now() > deadline) throw new Error(`waited ${timeoutMs} ms until ${what}`)
    await new Promise((done) => setTimeout(done, 20))
  }
}
