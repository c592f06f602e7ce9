import type { Command } from '../../command.ts'
import { matrix, slack } from './gateway.ts'
import { enrol, forget, people, refused } from './people.ts'
import { talk } from './talk.ts'

/** The `quorate chatops` subcommands. */
export const chatopsCommands: readonly Command[] = [matrix, slack, enrol, people, forget, refused, talk]
