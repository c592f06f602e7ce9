import { quotedWord } from '../util/argv-text.ts'

/** A command in a message that starts a runbook. */
export interface NamedCommand {
  readonly runbook: string
  readonly cluster: string
  readonly inputs?: Readonly<Record<string, string>>
}

/** Formats a command for a refusal or a question. The run checks its plan before it shows the message. */
export function commandText({ runbook, cluster, inputs = {} }: NamedCommand): string {
  const words = Object.entries(inputs).map(([name, value]) => ` -i ${quotedWord(`${name}=${value}`)}`)
  return `\`quorate run ${runbook} -c ${cluster}${words.join('')}\``
}

/** Values are limited to names, because a message can contain users' text, which must not choose a path or a URL. */
const syntax = /`quorate run ([\w-]+) -c ([\w.-]+)((?: -i \w+=[\w.,-]+)*)`/g

const mostCommands = 3

/** Returns the commands for a cluster that a message contains in the format of `commandText`. */
export function commandsIn(message: string, cluster: string | undefined): readonly NamedCommand[] {
  const distinct = new Map([...message.matchAll(syntax)].map((match) => [match[0], match]))
  return [...distinct.values()]
    .map(([, runbook = '', named = '', words = '']) => {
      const pairs = words.split(' -i ').slice(1)
      return { runbook, cluster: named, inputs: Object.fromEntries(pairs.map((pair) => pair.split('='))) }
    })
    .filter((command) => command.cluster === cluster)
    .slice(0, mostCommands)
}
