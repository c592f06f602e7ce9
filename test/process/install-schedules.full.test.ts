import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { quorate } from '../support/command.ts'
import { editInventory } from '../support/managed.ts'
import { eventually } from '../support/until.ts'
import { startWorld, type World } from '../support/world.ts'

let world: World
afterAll(() => world?.close())

test('without a continuous backup, the first backup is started with its schedule, and only then', async () => {
  world = await startWorld({ spares: 0 })
  const directory = join(world.directory, 'store')
  editInventory(world.lab.inventory, ['clusters', 'demo', 'backup'], { host: 'h1', directory })
  const install = () =>
    quorate(['install', 'schedules'], { ...world.environment, QUORATE_INVENTORY: world.lab.inventory })
  expect(await install()).toEqual({ code: 0, out: expect.stringContaining('Started the first backup') })
  await eventually(async () => expect(readdirSync(directory).join()).toContain('.db.json'))
  expect(await install()).toEqual({ code: 0, out: expect.not.stringContaining('first backup') })
}, 180_000)
