import type { AuditEvent, EventData, EventName } from './event.ts'

/**
 * Documents every event and its data for readers of the audit log. The compiler checks that every field in `event.ts`
 * is covered.
 */

type KeysOf<Value> = Value extends unknown ? keyof Value : never

interface EventDoc<Name extends EventName> {
  readonly when: string
  readonly data: Readonly<Record<KeysOf<EventData[Name]>, string>>
}

const timed = { ms: 'duration in milliseconds, measured with the monotonic clock' }
const failed = { message: 'the message shown to users' }
const polled = {
  polls: 'for a gate: the number of polls',
  writableAt: 'the time at which a gate on etcd first observed that the cluster had quorum and no alarms',
}
const attempt = { ...failed, ...timed, ...polled }
const evidence = {
  entry:
    'the user, the time, the channel (`door`), the comment and the `value` of an answer, as returned by the run’s `evidence` query',
}
const command = {
  kind: '`exec`, or `job` for a command that runs detached and never runs twice',
  argv: 'the command, redacted',
  key: 'for a job: its directory on the host',
}
const output =
  '`bytes` and `sha256` of the full output; `head` and `tail` (the entire output if it is short, otherwise 2 KiB from each end; empty if the output was cluster data); `blob` (digest of the blob with the full output); `lost` (bytes dropped from the start). The output is redacted before it is counted'
const commandEnded = {
  ...command,
  ...timed,
  stdout: output,
  stderr: 'same format as `stdout`',
  code: 'exit code; absent if none was received',
  signal: 'the signal that terminated the command, such as `KILL`',
  error: 'why the command did not succeed',
}
const call = { call: 'the etcd API call' }
const signer = 'the signer from the policy that vouches for `by`. Without a signer, the name is unverified'
const roles = 'the roles that the signer, such as the console, vouched for'

const admission = {
  kind: '`run`, `plan`, `fleet` or `incident`',
  by: 'the requester',
  signer,
  roles,
  standing: 'for a run that was started automatically: `schedule`, `alert` or `continuous-backup`',
  creator: 'For a scheduled run: the user who created the schedule',
  claimedBy: 'for a confirmed request: the name that the request claimed',
  rule: 'the rule under `allow` that permits the start',
  parent: 'the key of the fleet or incident that started the run',
  adoptedBy: 'the administrator who adopted a run that was already active',
  unsigned: 'for a start that no owner or signer has signed: `routine` for a schedule or alert, or `lab`',
  target: 'the `runbook`, `clusters` and `hosts` for which permission was checked',
  overrides: 'the guards that the run is allowed to override',
  requirements: 'the rules under `require` that apply',
  digest: 'sha256 of the inputs and of the parts of the inventory that the run can read',
}

const events: { readonly [Name in EventName]: EventDoc<Name> } = {
  'run.began': {
    when: 'The runbook was loaded and its inputs are valid. The run uses this definition until it finishes.',
    data: {
      runbook: 'name of the runbook',
      title: 'title of the runbook',
      hash: 'sha256 of the program',
      program: 'digest of the blob with the program as canonical JSON',
      inputs: 'validated inputs, including defaults; a host selection is stored as a list of host names',
      inventory: 'the parts of the inventory that the run’s expressions can read',
      by: 'the user who started the run',
      signer,
      reason: 'the reason given',
      via: '`assistant` if the request came through `quorate mcp`',
      recovers: '`true` if the runbook is allowed to recover a cluster',
      alerts:
        'for an incident, the alerts that triggered it: `name`, `instance`, `summary`, and `firedMs` and `receivedMs` in milliseconds since the Unix epoch',
      scheduled:
        'for a run with `--at`: its time as given (`text`), and in milliseconds since the Unix epoch (`atMs`)',
      cluster: 'the cluster whose lock the run holds',
      lock: 'what a run without a cluster locks: `name`, or `hosts` with their `clusters`',
      policy: 'the policy in effect when the run started, which determines who can make decisions',
    },
  },
  'run.requested': {
    when: 'The start request was not signed, so the run is waiting for confirmation.',
    data: admission,
  },
  'run.admitted': {
    when: 'A worker admitted the run. Workers do not execute its steps before this event.',
    data: admission,
  },
  'run.refused': {
    when: 'The run could not start: the runbook is unknown, an input is invalid, or the policy does not permit it.',
    data: {
      runbook: 'the requested runbook',
      inputs: 'inputs as given',
      by: 'the user who started the run',
      signer,
      reason: 'the reason given',
    },
  },
  'run.reloaded': {
    when: 'The run goes on with a corrected runbook. `run.began` has the first program.',
    data: {
      ask: 'the number of the question that showed the edit',
      by: 'the user who reloaded the runbook, or who scheduled the run',
      isFound: '`true` if nobody reloaded it, and a scheduled run found the edit at its time',
      signer,
      hash: 'sha256 of the new program',
      program: 'digest of the blob with the new program',
      inputs: 'the inputs, with the new defaults',
      inventory: 'the inventory values that the new program reads',
      difference: 'the lines that were shown',
      admission: 'the new `target`, `requirements` and `digest`, as in `run.admitted`',
    },
  },
  'run.rechecked': {
    when: 'A run with `--at` was checked again at its time. It starts if nothing has changed.',
    data: {
      ask: 'the number of questions so far',
      changes: 'what has changed, one sentence each; if there are any, earlier approvals no longer count',
      admission: 'the current `target`, `requirements` and `digest`, as in `run.admitted`',
    },
  },
  'run.ended': {
    when: 'The run finished, with any outcome.',
    data: {
      outcome: '`done`, `failed`, `aborted`, `rolledBack`, `cancelled`, `terminated`, `timedOut`, `planned`',
      message: 'the message shown to users; empty if the outcome is `done`',
      code: 'the code of the refusal that ended the run, if any',
      outputs: 'outputs of the runbook',
      startedMs: 'milliseconds since the Unix epoch',
      endedMs: 'milliseconds since the Unix epoch',
      availability: 'the cluster’s availability, if it was measured',
    },
  },
  'run.cancelAsked': { when: 'Cancellation of the run was requested in Temporal.', data: evidence },
  'run.planned': {
    when: 'The run is executing a plan and has compared the cluster or its hosts with that plan. Written before the first step.',
    data: {
      plan: 'sha256 of the plan',
      fingerprint: 'the state of the cluster, or the digest of the `lock`',
    },
  },
  'recovery.decided': {
    when: 'A recovery has chosen its source, or revised that choice with new evidence. The last one before the restore counts.',
    data: {
      decision:
        '`situation`; `source`, whose `kind` is `start`, `survivor`, `database` or `backup`; `loss`, whose `kind` is `none`, `exact`, `atLeast` or `unknown`; the copies that are `givenUp`; the host of each of the `members`; and what happens to `leases`. An absent field is unknown',
    },
  },
  'run.measured': {
    when: 'The run’s availability probe finished.',
    data: { availability: 'how long clients could not write or read' },
  },
  'action.begun': {
    when: 'An action with an effect is about to start. A read-only action writes this event together with its first output or its outcome.',
    data: {
      effect: '`read`, `change`, `disrupt` or `destroy`',
      with: 'input of the action',
      undo: 'whether the action is part of a rollback',
      gate: 'the condition that a gate polls for',
      script: 'SHA-256 of what a custom action runs, and where',
    },
  },
  'action.found': {
    when: 'The effect was already in place, so the action did nothing.',
    data: { output: 'output of the action', ...timed },
  },
  'action.done': {
    when: 'The action succeeded. If its output has `skippedBecause`, it left work undone, and reports show it as skipped.',
    data: { output: 'output of the action; for a read, what it found', ...timed, ...polled },
  },
  'action.failed': { when: 'The action failed and had no effect.', data: attempt },
  'action.unknown': { when: 'The action failed and may have taken effect.', data: attempt },
  'action.refused': {
    when: 'A guard or a check refused the action before it changed anything.',
    data: {
      ...attempt,
      code: '[the code of the refusal](../explanation/safety.md#refusal-codes)',
      guard: 'the guard',
    },
  },
  'action.cancelled': {
    when: 'The action was cancelled, or its worker was stopped and another worker will retry it.',
    data: attempt,
  },
  'guard.passed': {
    when: 'The last guard check before the effect succeeded.',
    data: { asked: 'the member to be taken out of service' },
  },
  'guard.overridden': {
    when: 'A guard refused the action and a user overrode it.',
    data: {
      guard: 'the guard',
      refusal: 'the guard’s message',
      by: 'the approver',
      comment: 'the approver’s comment',
      reason: 'the reason for the override, given at the start of the run',
    },
  },
  'command.begun': { when: 'A command that may change something is about to be sent.', data: command },
  'command.done': {
    when: 'The command exited with code 0. A read-only command has no `command.begun` event.',
    data: commandEnded,
  },
  'command.failed': {
    when: 'The command exited with a non-zero code, or never ran and has no exit code.',
    data: commandEnded,
  },
  'command.unknown': { when: 'No exit code was received, so the command may have run.', data: commandEnded },
  'output.printed': {
    when: 'A custom command printed these lines. [`quorate logs`](../how-to/run.md#see-inside-a-run) shows them.',
    data: {
      execution:
        'identifies one start of the command. A worker that attaches to a job records its lines again, under the same ID',
      stream: '`stdout` or `stderr`',
      from: 'the position of the first line in the stream, in bytes. Whatever no event covers was left out',
      lines: 'consecutive lines, redacted, without colours and line breaks',
      sizes: 'the number of bytes that each line had in the stream',
    },
  },
  'etcd.begun': {
    when: 'A call that changes something is about to be sent.',
    data: { ...call, request: 'the request, redacted, with digests instead of long values' },
  },
  'etcd.done': { when: 'The call succeeded.', data: { ...call, ...timed } },
  'etcd.failed': { when: 'etcd rejected the call.', data: { ...call, ...failed, ...timed } },
  'etcd.unknown': {
    when: 'No definitive response was received. etcd may have committed the request, or may still commit it.',
    data: { ...call, ...failed, ...timed },
  },
  'person.asked': { when: 'The run is waiting for a decision.', data: evidence },
  'person.decided': { when: 'A user made a decision.', data: evidence },
  'person.refused': { when: 'A user’s decision was refused.', data: evidence },
  'person.unanswered': { when: 'No decision was made before the timeout.', data: evidence },
  'decision.checked': {
    when: 'A worker confirmed that a decision in an admitted run is permitted. The executor counts only these approvals.',
    data: {
      decision: 'the decision, such as `approve`',
      by: 'the user who made the decision',
      signer,
      signerKey: 'the signer’s public key; an approval no longer counts once the policy has another',
      roles,
      update: 'the ID of the update; empty for an advance approval',
      step: 'the step that requested the decision',
      harm: 'the harm that an approval covers: `cluster`, `kind`, `source`, `revision`, `knownRevision`',
      overrides: 'the guard that an approval overrides',
      starts: 'sha256 of the runbook and inputs that an incident is allowed to start after the approval',
      reloads:
        '`asked` for a request to reload the runbook; for its confirmation or approval, the sha256 of what was shown',
      emergency: '`true` if the user approved alone, using emergency access',
    },
  },
  'history.copied': {
    when: 'The run finished and its Temporal history was copied to the audit log.',
    data: {
      status: 'the final status in Temporal',
      executions: 'for each execution, oldest first: `runId`, `events` (event count), `blob` (gzipped JSON)',
      compared:
        '`true` if the recorded steps were compared with the history. `record.incomplete` precedes this event if any were missing',
    },
  },
  'record.incomplete': {
    when: 'The run’s Temporal history has steps that the audit log lacks, for example because the log was restored from a backup.',
    data: { missing: 'the number of steps that were missing when this was first noticed' },
  },
  'record.interrupted': {
    when: 'The audit log became unavailable during a step. The step waited, then started again with its checks.',
    data: { failure: 'why the audit log was unavailable' },
  },
  'record.bypassed': {
    when: 'Changes were allowed even though the audit log could not be written. The events that were buffered in memory follow.',
    data: {
      reason: 'the reason given in the break-glass setting',
      failure: 'why the audit log could not be written',
      held: 'the number of events that follow',
    },
  },
}

// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the table has exactly these keys
export const eventNames = Object.keys(events) as readonly EventName[]

const fields: Readonly<Record<KeysOf<AuditEvent>, string>> = {
  v: 'format version: 1',
  run: 'the run’s key, which stays the same when the run continues as new',
  workflow: 'the run ID that is shown to users',
  seq: 'sequence number of the event within its run, starting at 1, without gaps',
  id: 'unique within the run, and unchanged if the event is written again',
  at: 'timestamp from the writer’s clock: ISO 8601, UTC, with milliseconds',
  name: 'name of the event (see below)',
  step: 'the step, including its enclosing loop iterations, such as `move[etcd-1]/stop`',
  summary: 'the action’s human-readable title, such as `etcd-2: stop etcd on h2`',
  action: 'name of the action',
  attempt: 'Temporal’s attempt number; a value above 1 means that the previous attempt’s worker died',
  host: 'the host’s name in the inventory',
  data: 'depends on the event (see below)',
}

export function eventsReference(): string {
  return [
    '# Audit log events',
    'Generated from `audit/record/events-page.ts` by `npm run docs`. `quorate audit show RUN --json` prints the events of a run exactly as they were hashed, one JSON object per line. New names and fields may be added; existing ones never change.',
    'An event whose name ends in `.begun` records an intent, and is stored durably before the effect starts. Each possible outcome has its own event name. The `id` of an outcome differs from the `id` of its intent only in the last part. An intent without an outcome marks the point at which a worker died, so the effect may or may not have happened. The events of the next attempt follow that intent.',
    'Secrets are replaced with `‹redacted NAME›`. Redaction covers any text that looks like a secret and all values that the worker knows (passwords, tokens, private keys and chat channel URLs). Known values are also redacted in their base64, hex, URL-encoded, JSON-escaped and shell-quoted forms. Values shorter than 6 characters are redacted only as they are, and only in the output of the command or request that received them. If a password is an ordinary word, that word is redacted everywhere, so choose longer passwords. Inputs that you type are stored in Temporal’s history before any worker sees them, so use `env:NAME` or `file:PATH` for secrets.',
    '## Common fields',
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
