import { createHash } from 'node:crypto'
import { z } from 'zod'
import { alertsId } from '../../client/send-alerts.ts'
import type { Alert, AlertTarget } from '../../dsl/alerts/alert.ts'
import { type AlertRules, routeAlert } from '../../dsl/alerts/rules.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { own } from '../../dsl/util/json.ts'
import { shortened } from '../../dsl/util/text.ts'

export const mostAlerts = 1000
const mostTargets = 100

const texts = z.record(z.string(), z.string())
const moment = z.iso.datetime({ offset: true }).transform((text) => Date.parse(text))

/**
 * The fields that https://prometheus.io/docs/alerting/latest/configuration/#webhook_config and Grafana's webhook have in
 * common. Both add others.
 */
const webhookShape = z.object({
  alerts: z
    .array(
      z.object({
        status: z.enum(['firing', 'resolved']),
        labels: texts,
        annotations: texts.nullish(),
        startsAt: moment,
        endsAt: moment.optional(),
      }),
    )
    .max(mostAlerts, { error: `at most ${mostAlerts} are accepted; set max_alerts` }),
})

export interface Delivery {
  readonly accepted: readonly { readonly target: AlertTarget; readonly alerts: readonly Alert[] }[]
  readonly ignored: readonly { readonly alert: string; readonly why: string }[]
}

/** Sorts the alerts of a webhook by their target. Returns a sentence if the body is no webhook. */
export function readWebhook(body: string, rules: AlertRules, receivedMs: number): Delivery | string {
  const json = jsonIn(body)
  if (json === undefined) return 'The body is not JSON.'
  const parsed = webhookShape.safeParse(json)
  if (!parsed.success) {
    const { path, message } = parsed.error.issues[0] ?? { path: [], message: '' }
    return `This is no webhook of Alertmanager or Grafana: ${line(path.join('.') || 'the body', 100)}: ${message}.`
  }
  const accepted = new Map<string, { target: AlertTarget; alerts: Alert[] }>()
  const ignored = []
  for (const { status, labels, annotations, startsAt: firedMs, endsAt = 0 } of parsed.data.alerts) {
    const name = line(own(labels, 'alertname') ?? '', 100) || '(no name)'
    const route = routeAlert(labels, rules)
    if ('ignored' in route) {
      ignored.push({ alert: name, why: route.ignored })
      continue
    }
    const { target, unattended } = route
    const group = accepted.get(alertsId(target)) ?? { target, alerts: [] }
    accepted.set(alertsId(target), group)
    group.alerts.push({
      id: createHash('sha256').update(canonicalText(labels)).digest('hex').slice(0, 16),
      name,
      instance: line(own(labels, rules.memberLabel) ?? '', 100),
      summary: line(annotations?.['summary'] ?? annotations?.['description'] ?? '', 200),
      firedMs,
      ...(status === 'resolved' && { endedMs: Math.max(firedMs, endsAt) }),
      receivedMs,
      ...(unattended.length > 0 && { unattended }),
    })
  }
  if (accepted.size > mostTargets)
    return `A webhook may concern ${mostTargets} clusters or runbooks. Add the cluster's label to group_by.`
  return { accepted: [...accepted.values()], ignored }
}

/** One line, without the characters that move a cursor or turn the direction of a text. */
const line = (text: string, longest: number): string =>
  shortened(text.replace(/[\s\p{C}]+/gu, ' ').trim(), longest)

function jsonIn(body: string): unknown {
  try {
    return JSON.parse(body)
  } catch {
    return undefined
  }
}
