import { readTextSync } from '../../../activities/common/text-file.ts'
import { Misconfigured, type Platform } from '../../../chatops/core/platform.ts'
import { appManifest } from '../../../chatops/slack/manifest.ts'
import { type Command, UsageError } from '../../command.ts'
import { withInterrupt } from '../../interrupt.ts'
import { chatStoreFile } from './people.ts'

const shared = `The bot also needs Temporal, the inventory and QUORATE_POLICY. Use the same policy as the workers. It must have \`allow\` or \`chat\`, and this
gateway's key listed under \`signers\`. Optional settings:
  QUORATE_KEY               the gateway's key; generated on first start
  QUORATE_CHATOPS_WITHIN    time allowed for an answer (default 1h)
  QUORATE_CHATOPS_ANNOUNCE  off: do not announce runs started elsewhere
  QUORATE_CHATOPS_RATE      the server's rate limit, such as 10/50s
  QUORATE_CHATOPS_METRICS   HOST:PORT for metrics
  QUORATE_REMIND            delay before the first reminder (default 15m)
  QUORATE_AUDIT             the audit log, for "recoveries" (default: that of the local worker)
  QUORATE_CONSOLE_URL       the URL of \`quorate serve\`, for links
  QUORATE_AUDIT_URL         the URL of \`quorate audit serve\`, for links`

export const matrix = gateway('matrix', {
  details: `Set QUORATE_MATRIX_SERVER, QUORATE_MATRIX_TOKEN (or QUORATE_MATRIX_TOKEN_FILE) and QUORATE_MATRIX_ROOMS.

${shared}`,
  open: async (environment) => {
    const { matrixPlatform } = await import('../../../chatops/matrix/platform.ts')
    const { readMatrixSettings } = await import('../../../chatops/matrix/settings.ts')
    return matrixPlatform(readMatrixSettings(environment, readTextSync))
  },
})

const slackGateway = gateway('slack', {
  details: `Set QUORATE_SLACK_BOT_TOKEN and QUORATE_SLACK_CHANNELS. For Socket Mode, also set QUORATE_SLACK_APP_TOKEN. For HTTP, set
QUORATE_SLACK_SIGNING_SECRET and QUORATE_SLACK_LISTEN.

${shared}`,
  open: async (environment) => {
    const { slackPlatform } = await import('../../../chatops/slack/platform.ts')
    const { readSlackSettings } = await import('../../../chatops/slack/settings.ts')
    return slackPlatform(readSlackSettings(environment, readTextSync))
  },
})

export const slack: Command = {
  ...slackGateway,
  usage: '[--manifest [--url URL]]',
  flags: {
    manifest: { help: 'print the manifest for creating the Slack app, then exit' },
    url: { value: 'URL', help: 'with --manifest: the public URL, to use HTTP instead of Socket Mode' },
  },
  async run(invocation) {
    const { flags, terminal } = invocation
    const url = flags.text('url')
    if (url !== undefined && !(flags.on('manifest') && /^https:\/\/\S+$/.test(url)))
      throw new UsageError(
        '--url requires --manifest, and must be a URL such as https://bot.example.org/slack/events.',
      )
    if (!flags.on('manifest')) return slackGateway.run(invocation)
    terminal.out(JSON.stringify(appManifest(url), null, 2))
  },
}

interface Kind {
  readonly details: string
  readonly open: (environment: NodeJS.ProcessEnv) => Promise<Platform>
}

function gateway(name: 'matrix' | 'slack', { details, open }: Kind): Command {
  return {
    name: `chatops ${name}`,
    summary: `run the chat bot for ${name === 'matrix' ? 'Matrix' : 'Slack'} until Ctrl-C`,
    details,
    run: async ({ environment, terminal }) => {
      const ready = (signer: string): void =>
        terminal.err(
          `Ready. Listening on ${name} and signing decisions as "${signer}". Enrolled users are in ${chatStoreFile(environment)}.`,
        )
      await withInterrupt(async (signal) => {
        const { serveChat } = await import('./serve.ts')
        await serveChat(await open(environment), { environment, say: terminal.err, ready, signal })
      }).catch((error: unknown) => {
        throw error instanceof Misconfigured ? new UsageError(error.message, { cause: error }) : error
      })
    },
  }
}
