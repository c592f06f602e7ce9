import { packageVersion } from '../../activities/common/package-root.ts'
import type { Command } from '../command.ts'

export const version: Command = {
  name: 'version',
  summary: 'print the version of Quorate',
  async run({ print }) {
    const own = packageVersion()
    print({ version: own }, `quorate ${own}`)
  },
}
