import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text as readAll } from 'node:stream/consumers'
import { z } from 'zod'
import { messageBlocks } from '../chat/slack-blocks.ts'

const characters = (most: number) => z.string().min(1).max(most)

const card = z.strictObject({
  $schema: z.literal('http://adaptivecards.io/schemas/adaptive-card.json'),
  type: z.literal('AdaptiveCard'),
  version: z.enum(['1.2', '1.3', '1.4', '1.5']),
  body: z
    .array(
      z.strictObject({
        type: z.literal('RichTextBlock'),
        inlines: z.array(
          z.strictObject({
            type: z.literal('TextRun'),
            text: z.string(),
            weight: z.enum(['Bolder']).optional(),
          }),
        ),
      }),
    )
    .min(1),
  actions: z
    .array(z.strictObject({ type: z.literal('Action.OpenUrl'), title: z.string(), url: z.url() }))
    .max(6),
})

const alert = { routing_key: z.string().length(32), dedup_key: characters(255) }

/**
 * Mocks of the notification services, which cannot run here. Each accepts only what its documentation describes and
 * rejects unknown fields. The sources are cited in `worker/notifications/notice-formats.ts`.
 */
const services = {
  slack: {
    status: 200,
    most: 40_000,
    body: z.strictObject({ text: characters(40_000), mrkdwn: z.boolean(), blocks: messageBlocks }),
  },
  // Mattermost splits messages longer than 16,383 characters.
  mattermost: { status: 200, most: 65_535, body: z.strictObject({ text: characters(16_383) }) },
  discord: {
    status: 204,
    most: 65_535,
    body: z.strictObject({
      content: characters(2000),
      allowed_mentions: z.strictObject({ parse: z.array(z.enum(['roles', 'users', 'everyone'])) }),
      flags: z.literal([4, 4096, 4100]),
    }),
  },
  teams: {
    status: 202,
    most: 28_000,
    body: z.strictObject({
      type: z.literal('message'),
      attachments: z.tuple([
        z.strictObject({
          contentType: z.literal('application/vnd.microsoft.card.adaptive'),
          contentUrl: z.null(),
          content: card,
        }),
      ]),
    }),
  },
  pagerduty: {
    status: 202,
    most: 512_000,
    body: z.union([
      z.strictObject({ ...alert, event_action: z.enum(['acknowledge', 'resolve']) }),
      z.strictObject({
        ...alert,
        event_action: z.literal('trigger'),
        payload: z.strictObject({
          summary: characters(1024),
          source: characters(255),
          severity: z.enum(['critical', 'error', 'warning', 'info']),
          timestamp: z.iso.datetime(),
          class: z.string(),
          custom_details: z.record(z.string(), z.unknown()),
        }),
        links: z.array(z.strictObject({ href: z.url(), text: z.string() })),
      }),
    ]),
  },
} as const

export type Service = keyof typeof services

/** Serves each service at `/NAME` on loopback. `taken` returns the request bodies that a service has accepted. */
export async function startReceivers() {
  const bodies: { readonly service: string; readonly body: ReturnType<typeof JSON.parse> }[] = []
  const receive = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const [name, text] = [(request.url ?? '').slice(1), await readAll(request)]
    const service = services[name as Service]
    const isJson = request.method === 'POST' && request.headers['content-type'] === 'application/json'
    const valid =
      isJson && Buffer.byteLength(text) <= service.most && service.body.safeParse(JSON.parse(text)).success
    if (valid) bodies.push({ service: name, body: JSON.parse(text) })
    response.writeHead(valid ? service.status : 400).end()
  }
  const server = createServer((request, response) => void receive(request, response))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    urlOf: (service: Service): string =>
      `http://127.0.0.1:${(server.address() as AddressInfo).port}/${service}`,
    taken: (service: Service) => bodies.filter((one) => one.service === service).map(({ body }) => body),
    close: () => server.close().closeAllConnections(),
  }
}
