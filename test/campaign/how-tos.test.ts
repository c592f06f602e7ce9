import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { afterEach, expect, test } from '@jest/globals'
import { offerBinaries } from '../../lab/layout.ts'
import { createBinaryFinder } from '../../lab/programs/binaries.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { quorate } from '../support/command.ts'
import { otherClient } from '../support/keys.ts'
import { liveEndpoints, startWorld, whileWriting, type World } from '../support/world.ts'

/** Types the commands of the manual's pages, and approves when a run asks. */

let world: World
afterEach(() => world?.close())

const commandsOf = (page: string) =>
  [
    ...readFileSync(resolve(__dirname, `../../docs/${page}.md`), 'utf8').matchAll(
      /^ *((?:quorate|etcdctl) .*)$/gm,
    ),
  ].map(([, line = '']) =>
    line
      .replace(' prod', ' demo')
      .replace('10.0.0.1:2379', world.endpoints[0] ?? '')
      .split(' '),
  )

async function follow(page: string): Promise<void> {
  const { lost } = await whileWriting(world, async () => {
    for (const [, ...words] of commandsOf(`how-to/${page}`)) {
      let ended = await quorate(words, world.environment)
      if (ended.code === 3) {
        await quorate(['approve'], world.environment)
        ended = await quorate(['watch'], world.environment)
      }
      expect(ended).toEqual({ code: 0, out: expect.any(String) })
    }
  })
  expect(lost).toEqual([])
}

test('troubleshooting, a move and an upgrade', async () => {
  world = await startWorld({ version: '3.5' })
  offerBinaries(dirname(world.lab.inventory), [await createBinaryFinder().etcd('3.6')])
  for (const page of ['troubleshooting', 'move-member', 'upgrade-etcd']) await follow(page)
  expect(await liveEndpoints(world)).toEqual(world.endpoints.slice(1))
  for (const endpoint of world.endpoints.slice(1))
    expect(await (await fetch(`http://${endpoint}/version`)).json()).toMatchObject({ etcdcluster: '3.6.0' })
})

test('replacing members', async () => {
  world = await startWorld({ spares: 2 })
  await world.lab.kill('h3')
  await follow('replace-members')
  expect(await liveEndpoints(world)).toEqual(world.endpoints.slice(2))
})

test('from an endpoint to a restored key in five commands', async () => {
  world = await startWorld({ spares: 0 })
  const client = otherClient(world.endpoints[0] ?? '')
  await client.put('demo/greeting').value('hello')
  const type = async (words: string[]) =>
    (await quorateProcess(words, { QUORATE_HOME: join(world.directory, 'home') }, world.directory)).code
  const results: unknown[] = []
  for (const [program, ...words] of commandsOf('tutorials/endpoint'))
    results.push(
      program === 'quorate'
        ? await type(words)
        : String(execFileSync(join(world.lab.host('h1').layout.bin, 'etcdctl'), words)),
    )
  expect([...results, await type(['approve'])]).toEqual([0, 0, 0, '1\n', 3, 0])
  expect(await client.get('demo/greeting').string()).toBe('hello')

  const { header } = await client.delete().key('demo/greeting')
  await client.kv.compact({ revision: header.revision })
  const restore = commandsOf('tutorials/endpoint').at(-1)?.slice(1) ?? []
  // The backup has the first write, which is revision 2.
  expect([await type([...restore, '--input', 'revision=2']), await type(['approve'])]).toEqual([3, 0])
  expect(await client.get('demo/greeting').string()).toBe('hello')
  client.close()
})
