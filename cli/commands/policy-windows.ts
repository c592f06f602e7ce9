import { errorOf } from '../../dsl/util/attempt.ts'
import { parseMoment } from '../../dsl/util/moment.ts'
import { alignedLines } from '../../dsl/util/text.ts'
import { type Command, UsageError } from '../command.ts'
import { inventoryFlag } from '../files/inventory-file.ts'
import { readRules } from '../files/read-rules.ts'
import { plainLine } from '../view/terminal.ts'

export const policyWindows: Command = {
  name: 'policy windows',
  usage: '[--at TIME]',
  summary: 'show which maintenance windows are open, and which freezes apply',
  details: `Lists each rule with its next opening or closing. To see what the rules together mean for one run, use
\`quorate policy check\`. See docs/how-to/change-process.md.`,
  flags: {
    at: { value: 'TIME', help: 'the time to check, such as 2027-03-01T02:00+01:00 (default: now)' },
    policy: { value: 'FILE', help: 'the policy (default: QUORATE_POLICY)' },
    inventory: inventoryFlag,
  },
  async run({ flags, terminal, environment, print }) {
    const { ruleStatesOf } = await import('../files/policy-parts.ts')
    const { unmatchedTerms } = await import('../../dsl/policy/unmatched.ts')
    const { loadLocalRunbooks } = await import('../files/runbook-files.ts')
    const at = flags.text('at') ?? new Date().toISOString()
    const mistake = errorOf(() => parseMoment(at))
    if (mistake !== undefined) throw new UsageError(`--at: ${mistake}`)
    const { policy, inventory } = await readRules(environment, flags)
    const runbooks = (await loadLocalRunbooks(environment)).map(({ name }) => name)
    for (const { message } of unmatchedTerms(policy, inventory, runbooks))
      terminal.err(plainLine(`Warning: ${message}`))
    const states = ruleStatesOf(policy, parseMoment(at))
    const lines = alignedLines(states.map(({ kind, rule, text }) => [kind, plainLine(rule), text]))
    print(states, lines.join('\n') || 'The policy has no windows or freezes.')
  },
}
