import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { surveyed } from '../../activities/etcd/diagnosis/report/survey.ts'
import type { TemporalConnection } from '../../client/connection.ts'
import { runWithId, startRun } from './world.ts'
import { quorateProcess } from './cli-process.ts'
import { endOf } from './end-of-run.ts'
import type { NextStep } from '../../activities/engine/action/advice.ts'

interface Advised {
  readonly connection: TemporalConnection
  readonly environment: Readonly<Record<string, string>>
  /** Default: `demo`. */
  readonly cluster?: string
}

async function inspect({ connection, cluster = 'demo' }: Advised) {
  const { outputs } = await (await startRun(connection, 'etcd-inspect', { cluster })).result()
  return { advice: [outputs['advice']].flat().map(String), next: surveyed.shape.next.parse(outputs['next']) }
}

/** Runs a recommended command verbatim. Approves the run's questions and throws unless it succeeds. */
async function runCommand({ connection, environment }: Advised, command: string): Promise<void> {
  if (command.startsWith('ssh ')) return void (await promisify(execFile)('sh', ['-c', command]))
  const argv = [...command.split(' ').slice(1), '--detach']
  const { code, out, err } = await quorateProcess(argv, { ...environment, QUORATE_BY: 'ada' })
  if (code !== 0) throw new Error(`${command} ended with ${code}: ${err}`)
  const end = await endOf(runWithId(connection, out.trim().split(/\s/)[0] ?? ''))
  if (end !== 'done') throw new Error(`${command} failed: ${end}`)
}

/**
 * Runs the command at the end of a recommendation from etcd-inspect. `about` matches the advice, and `given` replaces
 * the placeholders in the command. Returns the advice that still matches afterwards.
 */
export async function followAdvice(
  world: Advised,
  about: RegExp,
  given: Readonly<Record<string, string>> = {},
): Promise<readonly string[]> {
  const { advice } = await inspect(world)
  const command = /Command: (.*)$/.exec(advice.find((text) => about.test(text)) ?? '')?.[1]
  if (command === undefined)
    throw new Error(`No advice with a command is about ${about}: ${advice.join('\n')}`)
  await runCommand(
    world,
    Object.entries(given).reduce((text, [word, value]) => text.replace(word, value), command),
  )
  return (await inspect(world)).advice.filter((text) => about.test(text))
}

/** Returns the next step that etcd-inspect recommends. */
export const nextStep = async (world: Advised): Promise<NextStep> => (await inspect(world)).next

/**
 * Runs the next command of etcd-inspect until none is urgent, and returns the steps. `upkeep` names runbooks that are also
 * run as upkeep. Throws if the advice requires manual action or repeats a command.
 */
export async function followUntilHealthy(
  world: Advised,
  upkeep: readonly string[] = [],
): Promise<readonly NextStep[]> {
  const taken: NextStep[] = []
  for (;;) {
    const { advice, next } = await inspect(world)
    if (next.kind === 'none' && !upkeep.includes(next.runbook)) return taken
    const story = `After [${taken.map(({ command }) => command).join('; ')}] the advice is:\n${advice.join('\n')}`
    if (next.kind === 'person' || taken.some(({ command }) => command === next.command))
      throw new Error(story)
    await runCommand(world, next.command).catch((error: Error) => {
      throw new Error(`${error.message}\n${story}`)
    })
    taken.push(next)
  }
}
