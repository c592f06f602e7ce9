import { packageVersion } from '../../activities/common/package-root.ts'
import type { Command } from '../command.ts'
import { exitCodes } from '../exit-codes.ts'

export const version: Command = {
  name: 'version',
  usage: '',
  summary: 'print the version of Quorate',
  flags: {},
  positionals: { min: 0, max: 0 },
  run({ terminal, flags }) {
    const own = packageVersion()
    terminal.out(flags.on('json') ? JSON.stringify({ version: own }) : `quorate ${own}`)
    return Promise.resolve(exitCodes.done)
  },
}
