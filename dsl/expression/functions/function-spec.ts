import type { Json } from '../../util/json.ts'

/** An expression function, or several that are documented together. */
export interface FunctionSpec {
  /** In cel-js syntax. `T`, `K` and `V` stand for any type. */
  readonly signatures: readonly string[]
  /** The description, in Markdown. */
  readonly does: string
  /** Example expressions and their results. A test verifies them. */
  readonly examples: readonly (readonly [source: string, value: Json])[]
  /** Takes the receiver and the arguments. Absent if the function is built into cel-js. */
  readonly run?: (...values: never[]) => unknown
  /** Replaces the cel-js implementation. */
  readonly instead?: (values: readonly unknown[]) => unknown
  /** Charges the cost of a call before it runs. By default, each element of each argument counts once. */
  readonly cost?: (values: readonly unknown[]) => void
}

/** The `cost` of a function whose work does not grow with its arguments, or that meters itself. */
export const free = (): void => undefined

export const nameIn = (signature: string): string => /(\w+)\(/.exec(signature)?.[1] ?? signature

/** Formats the signatures for display. */
export const shownSignatures = ({ signatures }: FunctionSpec): readonly string[] =>
  signatures
    .filter((signature) => !signature.startsWith('T.'))
    .map((signature) =>
      signature.replace(/google\.protobuf\.(\w+)/g, (_, name: string) => name.toLowerCase()),
    )
