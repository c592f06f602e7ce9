import { oneLine, shortened } from '../../dsl/util/text.ts'
import type { NoticeEvent, NotifyRequest } from '../../workflows/contract/notices.ts'

/** A notification in Quorate's native format, sent as a POST body or written as a line in a file. */
export interface NoticeBody {
  readonly text: string
  readonly event: NoticeEvent
  /** The ID of the run. */
  readonly run: string
  /** The run's page in the Temporal UI, if its address is known. */
  readonly url?: string
  /** The run's audit log report, if its URL is known. */
  readonly report?: string
  readonly runbook: string
  readonly cluster?: string
  readonly step: string
  /** The members that the run has left out of service, if any. */
  readonly down?: NotifyRequest['down']
  /** The notification ID. The same ID can arrive twice if the worker dies right after sending. */
  readonly id: string
  /** The problem that this notification opens or resolves, if it spans several runs. */
  readonly problem?: NotifyRequest['problem']
  /** ISO time in UTC. */
  readonly at: string
}

/** The payload formats. Text can come from hosts and users, so it must never produce mentions, links or markup. */
export const noticeFormats = {
  quorate: (notice: NoticeBody): object => notice,
  slack,
  mattermost,
  teams,
  discord,
  pagerduty,
}

export type NoticeFormat = keyof typeof noticeFormats

const linksOf = ({ url, report }: NoticeBody) => [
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

/** Puts the text in a code block, where Mattermost and Discord do not parse Markdown, with the links below it. */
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
 * into mentions and links before parsing the Markdown, so `<` is replaced.
 */
function mattermost(notice: NoticeBody): object {
  const [text, run] = [notice.text.replaceAll('<', '‹'), notice.run.replaceAll('<', '‹')]
  return { text: markdown({ ...notice, text, run }, 4000) }
}

/** https://discord.com/developers/docs/resources/webhook#execute-webhook. Flag 4 suppresses link previews. */
function discord(notice: NoticeBody): object {
  return { content: markdown(notice, 2000), allowed_mentions: { parse: [] }, flags: 4 }
}

/**
 * Builds an Adaptive Card for a Teams workflow webhook. A `TextRun` is not parsed as Markdown.
 * https://learn.microsoft.com/microsoftteams/platform/webhooks-and-connectors/how-to/connectors-using
 */
function teams(notice: NoticeBody): object {
  const paragraphs = notice.text.split('\n').filter((line) => line.trim() !== '')
  const lines = [...paragraphs.slice(0, 40), notice.run]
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
 * Builds an Events API v2 event. Each run or problem has one alert, which a decision or a successful run resolves.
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
