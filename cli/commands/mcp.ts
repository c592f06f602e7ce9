import type { Command } from '../command.ts'
import { recordFlag } from '../record.ts'

export const mcp: Command = {
  name: 'mcp',
  usage: '[--custom-runbooks]',
  summary: 'let an AI assistant inspect clusters and propose runs',
  details: `Serves the Model Context Protocol on standard input and output. No tool starts or approves a change.
See \`quorate docs assistants\` for the client's configuration.`,
  flags: {
    'custom-runbooks': { help: 'also plan custom runbooks, whose read steps run commands on hosts' },
    ...recordFlag,
  },
  run: async (invocation) => (await import('../mcp/server.ts')).serveAssistant(invocation),
}
