import { cached } from '../util/cached.ts'
import { listed } from '../util/near.ts'
import { everyStep } from './every-step.ts'
import { type Hook, type HookEvent, isQuestion, type Program } from './program.ts'

export const hookEvents: readonly HookEvent[] = ['beforeRun', 'beforeMember', 'afterMember', 'afterRun']

const ofRun = ['cluster', 'runbook', 'reason'] as const

/** The inputs that a hook receives if it declares them. */
export const hookInputs: Readonly<Record<HookEvent, readonly string[]>> = {
  beforeRun: ofRun,
  beforeMember: [...ofRun, 'member', 'host'],
  afterMember: [...ofRun, 'member', 'host'],
  afterRun: [...ofRun, 'outcome'],
}

/** A hook, with the key that the paths of its steps start with. A step's `id` cannot contain a dash. */
export type KeyedHook = Hook & { readonly event: HookEvent; readonly key: string }

export const hooksOf = ({ hooks }: Pick<Program, 'hooks'>, ...events: readonly HookEvent[]): KeyedHook[] =>
  (events.length === 0 ? hookEvents : events).flatMap((event) =>
    (hooks?.[event] ?? []).map((hook) => ({ ...hook, event, key: `hook-${event}-${hook.name}` })),
  )

export const isHookPath = (path: string): boolean => path.startsWith('hook-')

/** Returns the actions of a program and of its hooks. */
export const allActionsOf = cached((program: Program): Program['actions'] =>
  Object.assign({}, ...hooksOf(program).map((hook) => hook.program?.actions), program.actions),
)

const occasionOf = (event: HookEvent, member = 'each member'): string =>
  `${event.startsWith('before') ? 'before' : 'after'} ${event.endsWith('Run') ? 'the run' : member}`

/** `hook drain before etcd-1` */
export const hookSummary = ({ name, event }: Pick<KeyedHook, 'name' | 'event'>, member?: string): string =>
  `hook ${name} ${occasionOf(event, member)}`

/** Names a program's hooks in one sentence, for those who approve it. Returns undefined if it has none. */
export function hooksText(program: Program): string | undefined {
  const parts = hookEvents.flatMap((event) => {
    const names = hooksOf(program, event).map(({ name }) => name)
    return names.length === 0 ? [] : `${listed(names)} ${occasionOf(event)}`
  })
  const mayBeDown = program.quorum === 'lost' && hooksOf(program, 'beforeRun', 'beforeMember').length > 0
  const proviso = mayBeDown ? ' None runs while the cluster is down.' : ''
  return parts.length === 0 ? undefined : `Hooks: ${parts.join('; ')}.${proviso}`
}

/** Returns why a runbook cannot be a hook for this event, if it cannot. */
export function whyNoHook(
  { inputs, actions, steps, lock, quorum }: Program,
  event: HookEvent,
  canDisrupt: (action: string) => boolean,
): string | undefined {
  const harmful = Object.values(actions).find(({ name, effect }) => effect === 'destroy' || canDisrupt(name))
  if (harmful) return `It uses ${harmful.name}, but a hook must not disrupt or destroy anything.`
  const question = everyStep(steps).find(isQuestion)
  if (question) return `It asks a question at line ${question.at.line}, but nobody attends a hook.`
  if (lock !== undefined || quorum === 'lost')
    return 'It sets "lock" or "quorum", but a hook runs under the lock of the run that calls it.'
  const missing = Object.keys(inputs).filter(
    (name) => !hookInputs[event].includes(name) && inputs[name]?.default === undefined,
  )
  if (missing.length === 0) return undefined
  return `Its input ${listed(missing)} needs a default. This hook is only given ${listed(hookInputs[event])}.`
}
