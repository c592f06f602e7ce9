import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, expect, jest, test } from '@jest/globals'
import { packageRoot } from '../../../lab/layout.ts'
import { runCommand } from '../../../lab/programs/run-command.ts'
import { describeOnHosts } from '../../hosts/world.ts'
import { packInto } from '../../support/package.ts'
import { until } from '../../support/until.ts'
import { startWorld } from '../../support/world.ts'

jest.setTimeout(1_200_000)

// No registry is available, so the base image is Debian plus this machine's Node and CA certificates. Like the hosts
// lab, this requires root.
describeOnHosts('the Containerfile', () => {
  const directory = mkdtempSync('/var/tmp/quorate-image-')
  afterAll(() => rmSync(directory, { recursive: true }))
  const storage = ['--storage-driver=vfs', `--root=${directory}/store`, `--runroot=${directory}/run`]
  const run = async (program: string, ...args: string[]) =>
    (await runCommand(program, args, { timeoutMs: 900_000 })).trim()
  const buildah = (...args: string[]) => run('buildah', ...storage, ...args)

  async function buildImage(): Promise<void> {
    await run(
      'mmdebstrap',
      '--variant=minbase',
      '--include=libstdc++6',
      'trixie',
      join(directory, 'base.tar'),
    )
    const base = await buildah('from', 'scratch')
    await buildah('add', base, join(directory, 'base.tar'), '/')
    await buildah('copy', base, process.execPath, '/usr/local/bin/node')
    await buildah(
      'copy',
      base,
      dirname(dirname(realpathSync(await run('which', 'npm')))),
      '/usr/local/lib/node_modules/npm',
    )
    await buildah('copy', base, '/etc/ssl/certs/ca-certificates.crt', '/etc/authorities.crt')
    await buildah(
      'run',
      '--isolation=chroot',
      base,
      '--',
      'ln',
      '-s',
      '../lib/node_modules/npm/bin/npm-cli.js',
      '/usr/local/bin/npm',
    )
    await buildah(
      'config',
      '--env=NODE_EXTRA_CA_CERTS=/etc/authorities.crt',
      '--env=PATH=/usr/local/bin:/usr/sbin:/usr/bin',
      base,
    )
    await buildah('commit', '--rm', base, 'localhost/base')
    const context = join(directory, 'context')
    mkdirSync(context)
    await packInto(context)
    const file = join(packageRoot(), 'deploy/Containerfile')
    await buildah(
      'build',
      '--pull-never',
      '--isolation=chroot',
      '--build-arg=BASE=localhost/base',
      '-t',
      'localhost/quorate',
      '-f',
      file,
      context,
    )
  }

  test('makes an image whose worker moves a member, and is not root', async () => {
    await buildImage()
    const container = await buildah('from', '--pull-never', 'localhost/quorate')
    const { Entrypoint, Cmd } = JSON.parse(await buildah('inspect', container)).OCIv1.config
    const world = await startWorld()
    try {
      await world.worker.stop()
      const files = join(directory, 'files')
      mkdirSync(files)
      await run('cp', '-r', world.lab.inventory, join(dirname(world.lab.inventory), 'ssh'), files)
      await run('sed', '-i', `s|${dirname(world.lab.inventory)}/ssh/|ssh/|`, join(files, 'inventory.yaml'))
      await run('chown', '-R', '10001', files)
      const flags = [
        '--isolation=chroot',
        `--volume=${files}:/etc/quorate`,
        `--env=TEMPORAL_ADDRESS=${world.temporal.address}`,
      ]
      const child = spawn('buildah', [...storage, 'run', ...flags, container, '--', ...Entrypoint, ...Cmd], {
        detached: true,
      })
      const ended = once(child, 'exit')
      let output = ''
      child.stderr.on('data', (chunk) => (output += chunk))
      try {
        await until('the worker in the image', () => {
          if (child.exitCode !== null) throw new Error(output)
          return output.includes('Ready')
        })
        expect(await buildah('run', '--isolation=chroot', container, '--', 'id', '-un')).toBe('quorate')
        const moved = await world.start({ cluster: 'demo', member: 'etcd-2', to: 'h4', stable: '1s' })
        expect((await moved.result()).outputs).toMatchObject({ to: 'h4' })
        expect(readFileSync(join(files, 'inventory.yaml'), 'utf8')).toMatch(/etcd-2: h4/)
      } finally {
        if (child.exitCode === null) process.kill(-(child.pid ?? NaN), 'SIGTERM')
        await ended
      }
    } finally {
      await world.close()
    }
  })
})
