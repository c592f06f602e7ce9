import { createHash } from 'node:crypto'
import { z } from 'zod'
import { orElse } from '../../dsl/util/attempt.ts'
import { alertsId } from '../../client/send-alerts.ts'
import type { Alert, AlertTarget } from '../../dsl/alerts/alert.ts'
import { type AlertRules, routeAlert } from '../../dsl/alerts/rules.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { own } from '../../dsl/util/json.ts'
import { shortened } from '../../dsl/util/text.ts'
import { plainLine } from '../view/terminal.ts'

export const mostAlerts = 1000
const mostTargets = 100

const texts = z.record(z.string(), z.string())
const moment = z.iso.datetime({ offset: true }).transform((text) => Date.parse(text))

/**
 * The fields common to Grafana's webhook and https://prometheus.io/docs/alerting/latest/configuration/#webhook_config.
 * Both send additional fields.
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

/** Groups a webhook's alerts by target. Returns an error message if the body is not a valid webhook. */
export function readWebhook(body: string, rules: AlertRules, receivedMs: number) {
  const json: unknown = orElse(() => JSON.parse(body))
  if (json === undefined) return 'The body is not JSON.'
  const parsed = webhookShape.safeParse(json)
  if (!parsed.success) {
    const { path, message } = parsed.error.issues[0] ?? { path: [], message: '' }
    return `Not a valid Alertmanager or Grafana webhook: ${line(path.join('.') || 'the body', 100)}: ${message}.`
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
    return `A webhook can target at most ${mostTargets} clusters or runbooks. Add the cluster label to group_by.`
  return { accepted: [...accepted.values()], ignored }
}

/** Collapses text to one line, removing control and text-direction characters. */
const line = (text: string, longest: number): string => shortened(plainLine(text), longest)
