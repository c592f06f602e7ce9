import { isRequired } from '../../dsl/program/input-spec.ts'
import type { Program } from '../../dsl/program/program.ts'
import { own } from '../../dsl/util/json.ts'
import { suggest } from '../../dsl/util/near.ts'
import { code, item, type Line, linesOf, text, title } from '../../views/run/lines.ts'
import { runbookGroups } from '../../views/runbook-groups.ts'
import { usages } from '../message/grammar.ts'
import { botCommand, type Message, plainMessage } from '../message/message.ts'
import { type Exchange, replyInFull } from './caller.ts'
import { brokenText } from './gateway-parts.ts'

/** Lists the runbooks that people start themselves, or all. */
export async function showRunbooks(exchange: Exchange, all = false): Promise<void> {
  const programs = [...(await exchange.files.programs()).values()]
  const groups = runbookGroups(programs).filter(({ listed }) => all || listed === 'first')
  const more = programs.length - groups.flatMap(({ runbooks }) => runbooks).length
  const broken = [...(await exchange.files.broken())].map(([name, file]) => text(brokenText(name, file)))
  await replyInFull(exchange, {
    lines: linesOf(
      groups.flatMap((group) => [
        title(group.title),
        ...group.runbooks.map(({ name, title: does }) => item(code(name), ` ${does}`)),
      ]),
      broken,
      more > 0 && text(`${more} more: `, botCommand('runbooks all')),
      text('For its inputs: ', botCommand('help RUNBOOK')),
    ),
  })
}

/** Lists all commands, or explains a command or a runbook. */
export async function showHelp(exchange: Exchange, about: string | undefined): Promise<void> {
  const programs = await exchange.files.programs()
  const file = about === undefined ? undefined : (await exchange.files.broken()).get(about)
  const topic = (name: string) => (file === undefined ? topicMessage(programs, name) : brokenText(name, file))
  const message = about === undefined ? commandsMessage() : topic(about)
  await replyInFull(exchange, typeof message === 'string' ? plainMessage(message) : message)
}

const commandsMessage = (): Message => ({
  lines: [
    ...Object.values(usages).map(usageLine),
    text("RUN is a run ID or its last few characters. You can omit it in the run's thread."),
  ],
})

const usageLine = ({ usage, does }: (typeof usages)[string]): Line => item(code(usage), ` ${does}`)

function topicMessage(programs: ReadonlyMap<string, Program>, about: string): Message | string {
  const program = programs.get(about)
  if (program !== undefined) return runbookMessage(program)
  const usage = own(usages, about)
  if (usage !== undefined) return { lines: [usageLine(usage)] }
  const hint = suggest(about, [...programs.keys(), ...Object.keys(usages)]) ?? ''
  return `Unknown command or runbook "${about}". ${hint}`
}

function runbookMessage({ name, title: heading, inputs }: Program): Message {
  const usage = Object.entries(inputs).map(([input, spec]) =>
    isRequired(spec) ? `${input}=…` : `[${input}=…]`,
  )
  return {
    lines: linesOf(
      title(heading),
      text(botCommand('run', name, ...usage)),
      Object.entries(inputs).map(([input, { description }]) => item(code(input), ` ${description}`)),
    ),
  }
}
