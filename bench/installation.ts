// Times commands, console pages, API calls and chat commands on a small installation and on a large one:
// `npm run bench:installation -- [commands] [console] [api] [chat]`. Prints a table; takes about ten minutes.
import { cpus } from 'node:os'
import process from 'node:process'
import { closeAfter } from '../dsl/util/attempt.ts'
import { timeApi } from './installation-api.ts'
import { timeChat } from './installation-chat.ts'
import { timeCommands } from './installation-commands.ts'
import { timeConsole } from './installation-console.ts'
import { comparisonTable, createStopwatch } from './installation-timing.ts'
import { startInstallation } from './installation-world.ts'

const parts = { console: timeConsole, api: timeApi, chat: timeChat, commands: timeCommands }
const large = { clusters: 500, finishedRuns: 10_000, openRuns: 40, schedules: 100 }

const named = process.argv.slice(2)
const unknown = named.find((name) => !Object.hasOwn(parts, name))
if (unknown !== undefined) throw new Error(`Unknown part ${unknown}. Use ${Object.keys(parts).join(', ')}.`)
const chosen = Object.entries(parts).filter(([name]) => named.length === 0 || named.includes(name))

const say = (line: string): void => console.error(`${process.uptime().toFixed(0).padStart(4)} s  ${line}`)

await closeAfter(await startInstallation(say), async (installation) => {
  const timeAll = async () => {
    const { time, timings } = createStopwatch(say)
    for (const [, timePart] of chosen) await timePart(installation, time)
    return timings
  }
  const small = await timeAll()
  await installation.grow(large)
  const table = comparisonTable(small, await timeAll())
  console.log(`${cpus()[0]?.model ?? 'unknown'}, ${cpus().length} cores, Node ${process.version}\n\n${table}`)
})
