import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageRoot } from '../../activities/common/package-root.ts'
import type { Command } from '../command.ts'
import { exitCodes } from '../exit-codes.ts'

export const version: Command = {
  name: 'version',
  usage: '',
  summary: 'print the version of Quorate',
  flags: {},
  positionals: { min: 0, max: 0 },
  run({ terminal, flags }) {
    const text = readFileSync(join(packageRoot(), 'package.json'), 'utf8')
    const { version: own }: { readonly version: string } = JSON.parse(text)
    terminal.out(flags.on('json') ? JSON.stringify({ version: own }) : `quorate ${own}`)
    return Promise.resolve(exitCodes.done)
  },
}
