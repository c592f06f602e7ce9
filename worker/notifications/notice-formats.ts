import { oneLine, shortened } from '../../dsl/util/text.ts'
import type { NoticeEvent, NotifyRequest } from '../../workflows/contract/notices.ts'

/** A notice in Quorate's own format. It is the body of a POST request, or a line in a file. */
export interface NoticeBody {
  readonly text: string
  readonly event: NoticeEvent
  /** The ID of the run. */
  readonly run: string
  /** The run's page in the Temporal UI, if its address is known. */
  readonly url?: string
  /** The run's page in the record, if its address is known. */
  readonly report?: string
  readonly runbook: string
  readonly cluster?: string
  readonly step: string
  /** The ID of the notice. A notice can arrive twice with the same ID, if the worker dies after sending it. */
  readonly id: string
  /** The problem that this notice begins or ends, if it outlasts a run. */
  readonly problem?: NotifyRequest['problem']
  /** ISO time in UTC. */
  readonly at: string
}

/** The text of a notice may come from hosts and people. No format lets it mention, link or format anything. */
export const noticeFormats = {
  quorate: (notice: NoticeBody): object => notice,
  slack,
  mattermost,
  teams,
  discord,
  pagerduty,
}

export type NoticeFormat = keyof typeof noticeFormats

const linksOf = ({
  url,
  report,
}: NoticeBody): readonly { readonly text: string; readonly href: string }[] => [
  ...(url === undefined ? [] : [{ text: 'Temporal UI', href: url }]),
  ...(report === undefined ? [] : [{ text: 'Report', href: report }]),
]

const headOf = ({ text }: NoticeBody): string => text.split('\n', 1)[0] ?? ''

/** https://docs.slack.dev/messaging/sending-messages-using-incoming-webhooks. Slack parses nothing in rich text. */
function slack(notice: NoticeBody): object {
  const elements = [
    { type: 'text', text: `${shortened(notice.text, 2900)}\n` },
    { type: 'text', text: notice.run, style: { code: true } },
    ...linksOf(notice).flatMap(({ text, href }) => [
      { type: 'text', text: '  ' },
      { type: 'link', url: href, text },
    ]),
  ]
  return {
    text: shortened(headOf(notice), 300)
      .replaceAll('&', '&amp;')
      .replaceAll('<', '&lt;')
      .replaceAll('>', '&gt;'),
    mrkdwn: false,
    blocks: [{ type: 'rich_text', elements: [{ type: 'rich_text_section', elements }] }],
  }
}

/** The text in a code block, which neither Mattermost nor Discord reads as Markdown, and the links below it. */
function markdown(notice: NoticeBody, most: number): string {
  const links = linksOf(notice).map(
    ({ text, href }) => `[${text}](${href.replaceAll('(', '%28').replaceAll(')', '%29')})`,
  )
  const foot = links.join(' · ').length > most / 2 ? '' : links.join(' · ')
  const text = shortened(
    `${oneLine(notice.run, 200)}\n${notice.text}`.replaceAll('`', "'"),
    most - foot.length - 10,
  )
  return `\`\`\`\n${text}\n\`\`\`\n${foot}`.trimEnd()
}

/**
 * https://developers.mattermost.com/integrate/webhooks/incoming/. Mattermost turns Slack's `<!channel>` and `<URL|text>`
 * into mentions and links before it reads the Markdown, so these are broken up.
 */
function mattermost(notice: NoticeBody): object {
  return {
    text: markdown(
      { ...notice, text: notice.text.replaceAll('<', '‹'), run: notice.run.replaceAll('<', '‹') },
      4000,
    ),
  }
}

/** https://discord.com/developers/docs/resources/webhook#execute-webhook. The flag 4 suppresses previews of links. */
function discord(notice: NoticeBody): object {
  return { content: markdown(notice, 2000), allowed_mentions: { parse: [] }, flags: 4 }
}

/**
 * An Adaptive Card for the webhook of a Teams workflow. A `TextRun` has no Markdown.
 * https://learn.microsoft.com/microsoftteams/platform/webhooks-and-connectors/how-to/connectors-using
 */
function teams(notice: NoticeBody): object {
  const lines = [
    ...notice.text
      .split('\n')
      .filter((line) => line.trim() !== '')
      .slice(0, 40),
    notice.run,
  ]
  const content = {
    $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
    type: 'AdaptiveCard',
    version: '1.2',
    body: lines.map((text, at) => ({
      type: 'RichTextBlock',
      inlines: [{ type: 'TextRun', text, ...(at === 0 && { weight: 'Bolder' }) }],
    })),
    actions: linksOf(notice).map(({ text, href }) => ({ type: 'Action.OpenUrl', title: text, url: href })),
  }
  return {
    type: 'message',
    attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', contentUrl: null, content }],
  }
}

/**
 * An event of the Events API v2. A run has one alert, which an answer or a good end resolves. So has a problem.
 * https://developer.pagerduty.com/docs/events-api-v2-overview
 */
function pagerduty(notice: NoticeBody, key = ''): object {
  const { event, id, run, runbook, cluster, text, at, problem } = notice
  const alert = {
    routing_key: key,
    dedup_key: `quorate/${problem?.key ?? (event === 'step' ? id : id.split('/', 1)[0])}`.slice(0, 255),
  }
  if (event === 'answered' || event === 'done' || problem?.isOver)
    return { ...alert, event_action: 'resolve' }
  return {
    ...alert,
    event_action: 'trigger',
    payload: {
      summary: shortened(headOf(notice), 250) || run,
      source: cluster ?? 'quorate',
      severity: event === 'step' ? 'info' : event === 'failed' ? 'error' : 'warning',
      timestamp: at,
      class: runbook,
      custom_details: { run, text },
    },
    links: linksOf(notice),
  }
}
