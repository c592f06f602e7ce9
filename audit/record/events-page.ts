import { type AuditEvent, type EventData, type EventName, eventNames } from './event.ts'

/** Describes every event and its data for readers of a record. The compiler checks that no field of `event.ts` is missing. */

type KeysOf<Value> = Value extends unknown ? keyof Value : never

interface EventDoc<Name extends EventName> {
  readonly when: string
  readonly data: Readonly<Record<KeysOf<EventData[Name]>, string>>
}

const timed = { ms: 'duration in milliseconds, by the monotonic clock' }
const failed = { message: 'the message shown to people' }
const polled = {
  polls: 'for a gate: the number of polls',
  writableAt: 'for a gate on etcd: the first time that it saw a quorum and no alarm',
}
const attempt = { ...failed, ...timed, ...polled }
const evidence = {
  entry:
    'the person, the time, the way it was sent (`door`), the comment and the `value` of an answer, as the query `evidence` of the run returns them',
}
const command = {
  kind: '`exec`, or `job` for a command that continues by itself and never runs twice',
  argv: 'the command, redacted',
  key: 'for a job: its directory on the host',
}
const output =
  '`bytes` and `sha256` of the whole output; `head` and `tail` (short output as a whole, otherwise 2 KiB of each end; empty if the output was data of the cluster); `blob` (digest of the blob with the whole output); `lost` (bytes dropped from the beginning). The output is redacted before it is counted'
const commandEnded = {
  ...command,
  ...timed,
  stdout: output,
  stderr: 'like `stdout`',
  code: 'exit code; missing if none arrived',
  signal: 'the signal that ended the command, such as `KILL`',
  error: 'why the command has no successful outcome',
}
const call = { call: 'the call of etcd’s API' }
const signer = 'the signer of the policy who vouches for `by`; without one, the name is only claimed'
const roles = 'the roles that the signer vouched for, as the console does'

const admission = {
  kind: '`run`, `plan`, `fleet` or `incident`',
  by: 'the requester',
  signer,
  roles,
  standing: 'for a start without a person: `schedule`, `alert` or `continuous-backup`',
  claimedBy: 'for a confirmed request: the name that it gave',
  rule: 'the rule under `allow` that permits the start',
  parent: 'the key of the fleet or incident that started the run',
  adoptedBy: 'the administrator who adopted a run that was already open',
  target: 'the `runbook`, `clusters` and `hosts` that the permission was checked for',
  overrides: 'the guards that the run may override',
  requirements: 'the rules under `require` that apply',
  digest: 'sha256 of the inputs and of the parts of the inventory that the run may read',
}

const events: { readonly [Name in EventName]: EventDoc<Name> } = {
  'run.began': {
    when: 'The runbook was loaded and its inputs are valid. The run uses this definition until it ends.',
    data: {
      runbook: 'name of the runbook',
      title: 'title of the runbook',
      hash: 'sha256 of the program',
      program: 'digest of the blob with the program as canonical JSON',
      inputs: 'validated inputs, including defaults; a selection of hosts as the list of their names',
      inventory: 'the parts of the inventory that expressions of the run may read',
      by: 'the person who started the run',
      signer,
      reason: 'the reason given',
      recovers: '`true` if the runbook may recover a cluster',
      alerts:
        'for an incident, the alerts that it began with: `name`, `instance`, `summary`, and `firedMs` and `receivedMs` in milliseconds since 1970',
      cluster: 'the cluster whose lock the run holds',
      lock: 'what a run without a cluster locks: `name`, or `hosts` with their `clusters`',
      policy: 'the policy at the start of the run: who may decide',
    },
  },
  'run.requested': {
    when: 'The start was not signed, so the run waits for a confirmation.',
    data: admission,
  },
  'run.admitted': {
    when: 'A worker admitted the run. Only then do workers execute its steps.',
    data: admission,
  },
  'run.refused': {
    when: 'The run could not begin: the runbook is unknown, an input is invalid, or the policy does not permit it.',
    data: {
      runbook: 'the requested runbook',
      inputs: 'inputs as given',
      by: 'the person who started the run',
      reason: 'the reason given',
    },
  },
  'run.ended': {
    when: 'The run ended, with any outcome.',
    data: {
      outcome: '`done`, `failed`, `aborted`, `rolledBack`, `cancelled`, `terminated`, `timedOut`, `planned`',
      message: 'the message shown to people; empty if the outcome is `done`',
      code: 'the code of the refusal that ended the run, if one did',
      outputs: 'outputs of the runbook',
      startedMs: 'milliseconds since 1970',
      endedMs: 'milliseconds since 1970',
      availability: 'the cluster’s availability, if it was measured',
    },
  },
  'run.cancelAsked': { when: 'Somebody cancelled the run in Temporal.', data: evidence },
  'run.planned': {
    when: 'The run carries out a plan and has compared the cluster, or its hosts, with it. Written before the first step.',
    data: {
      plan: 'sha256 of the plan',
      fingerprint: 'the state of the cluster, or the digest of the `lock`',
    },
  },
  'run.measured': {
    when: 'The availability probe of the run ended.',
    data: { availability: 'how long clients could not write or read' },
  },
  'action.begun': {
    when: 'An action with an effect is about to start. An action that only reads writes this event together with its outcome.',
    data: {
      effect: '`read`, `change`, `disrupt` or `destroy`',
      with: 'input of the action',
      undo: 'whether the action is part of a rollback',
      gate: 'the condition that a gate polls for',
    },
  },
  'action.found': {
    when: 'The effect was already in place, so the action did nothing.',
    data: { output: 'output of the action', ...timed },
  },
  'action.done': {
    when: 'The action succeeded.',
    data: { output: 'output of the action; for a read, what it found', ...timed, ...polled },
  },
  'action.failed': { when: 'The action failed and took no effect.', data: attempt },
  'action.unknown': { when: 'The action failed and may have taken effect.', data: attempt },
  'action.refused': {
    when: 'A guard or a check refused the action before it changed anything.',
    data: { ...attempt, code: '[the code of the refusal](safety.md#refusal-codes)', guard: 'the guard' },
  },
  'action.cancelled': {
    when: 'The action was cancelled, or its worker was stopped and another one repeats it.',
    data: attempt,
  },
  'guard.passed': {
    when: 'The last guard check before the effect succeeded.',
    data: { asked: 'the member to be taken out of service' },
  },
  'guard.overridden': {
    when: 'A guard refused, and a person overrode it.',
    data: {
      guard: 'the guard',
      refusal: 'the guard’s message',
      by: 'the person who approved',
      comment: 'the person’s comment',
      reason: 'the reason for the override, given at the start of the run',
    },
  },
  'command.begun': { when: 'A command that may change something is about to be sent.', data: command },
  'command.done': {
    when: 'The command exited with 0. A command that only reads has no `command.begun`.',
    data: commandEnded,
  },
  'command.failed': {
    when: 'The command exited with another code, or did not run at all and has no code.',
    data: commandEnded,
  },
  'command.unknown': { when: 'No exit code arrived, so the command may have run.', data: commandEnded },
  'etcd.begun': {
    when: 'A call that changes something is about to be sent.',
    data: { ...call, request: 'the request, redacted, with digests instead of long values' },
  },
  'etcd.done': { when: 'The call succeeded.', data: { ...call, ...timed } },
  'etcd.failed': { when: 'etcd refused the call.', data: { ...call, ...failed, ...timed } },
  'etcd.unknown': {
    when: 'No clear answer arrived. etcd may have committed the request, or may still commit it.',
    data: { ...call, ...failed, ...timed },
  },
  'person.asked': { when: 'The run waits for a person.', data: evidence },
  'person.decided': { when: 'A person decided.', data: evidence },
  'person.refused': { when: 'A person’s decision was refused.', data: evidence },
  'person.unanswered': { when: 'Nobody answered in time.', data: evidence },
  'decision.checked': {
    when: 'In an admitted run, a worker found a decision permitted. The executor counts only these approvals.',
    data: {
      decision: 'the decision, such as `approve`',
      by: 'the person who decided',
      signer,
      roles,
      update: 'the ID of the update; empty for an approval in advance',
      step: 'the step that asked',
      harm: 'the harm that an approval covers: `cluster`, `kind`, `source`, `revision`, `knownRevision`',
      overrides: 'the guard that an approval overrides',
      starts: 'sha256 of the runbook and inputs that an incident may start after the approval',
      emergency: '`true` if the person approved alone, with emergency access',
    },
  },
  'history.copied': {
    when: 'The run ended, and Temporal’s history was copied into the record.',
    data: {
      status: 'the final status in Temporal',
      executions: 'for each execution, oldest first: `runId`, `events` (their number), `blob` (gzipped JSON)',
    },
  },
  'record.bypassed': {
    when: 'Effects were allowed although the record could not be written. The events held in memory follow.',
    data: {
      reason: 'the reason given in the break-glass setting',
      failure: 'why the record could not be written',
      held: 'the number of events that follow',
    },
  },
}

const fields: Readonly<Record<KeysOf<AuditEvent>, string>> = {
  v: 'version of the format: 1',
  run: 'the run’s key, which stays the same when the run continues as new',
  workflow: 'the run’s ID, which people see',
  seq: 'number of the event in its run, from 1 without gaps',
  id: 'unique in the run, and the same if the event is written again',
  at: 'time by the writer’s clock: ISO 8601, UTC, with milliseconds',
  name: 'name of the event, see below',
  step: 'the step with the iterations around it, such as `move[etcd-1]/stop`',
  summary: 'the action’s title for people, such as `etcd-2: stop etcd on h2`',
  action: 'name of the action',
  attempt: 'Temporal’s attempt number; above 1, the attempt repeats one whose worker died',
  host: 'the host’s name in the inventory',
  data: 'depends on the event, see below',
}

export function eventsPage(): string {
  return [
    '# Events on record',
    'Made from `audit/record/events-page.ts` by `npm run docs`. `quorate audit show RUN --json` prints the events of a run as they were hashed, one JSON object a line. New names and fields may be added; existing ones never change.',
    'An intent ends in `.begun`. It is durable before the effect starts. The outcome has a name for each way it can end, and the same `id` as the intent except for the last part. An intent without an outcome marks the moment when a worker died: the effect may have happened. The next attempt follows.',
    'Secrets are replaced by `‹redacted NAME›`. That covers the values that the worker knows (passwords, tokens, private keys and addresses of chat channels), also in base64, hex, URLs, JSON and shell quotes, and any text that looks like a secret. **Values shorter than 6 characters are not replaced.** A password that is an ordinary word hides that word everywhere, so choose longer ones. Temporal’s history contains typed inputs before any worker sees them: use `env:NAME` or `file:PATH` instead.',
    '## Every event',
    table(['field', 'meaning'], Object.entries(fields)),
    ...eventNames.flatMap((name) => [
      `## ${name}`,
      events[name].when,
      table(['data', 'meaning'], Object.entries(events[name].data)),
    ]),
  ].join('\n\n')
}

const table = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  [head, head.map(() => '---'), ...rows.map(([field = '', meaning = '']) => [`\`${field}\``, meaning])]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n')
