import type { Effect, RetrySpec } from './program.ts'

/** JSON Schema (draft 2020-12) as zod 4 writes it with `z.toJSONSchema`. */
export type JsonSchema = { readonly [keyword: string]: unknown }

/** The description of an action, without its code. */
export interface ActionSpec {
  /** The subject first, as in `etcd.member.update` and `hosts.file`. */
  readonly name: string
  /** Imperative and in lower case: "stop etcd". Steps are shown as `SUBJECT: TITLE`. */
  readonly title: string
  /** One paragraph of documentation. */
  readonly doc: string
  readonly effect: Effect
  /** The input fields that name the target, the most specific first: `['member', 'host']`. */
  readonly subject: readonly string[]
  /** An object schema. Its properties are the keys of `with`. */
  readonly input: JsonSchema
  /** An object schema: the type of `steps.ID` and `gate` in expressions. */
  readonly output: JsonSchema
  /** Set if each step declares the type of the output `returned` in its input `returns` (see `returned.ts`). */
  readonly typedByStep?: true
  /** The timeout of one attempt. */
  readonly timeoutMs: number
  readonly retry: RetrySpec
  readonly preconditions?: readonly PreconditionSpec[]
  /** Set if the action may establish any precondition on its host, as a command of the user or a new address does. */
  readonly opaque?: true
}

/** The description of something that a changing action needs. `Precondition` in `activities/` explains the fields. */
export interface PreconditionSpec {
  readonly name: string
  readonly requires: string
  readonly inputs: readonly string[]
  readonly establishedBy: readonly string[]
  readonly onAnyHost?: true
}

export interface Catalogue extends ReadonlyMap<string, ActionSpec> {
  /** The files of users' actions that have errors, by the name of the action. */
  readonly broken?: ReadonlyMap<string, string>
}
