import type { Json } from '../../util/json.ts'

/** A function of expressions, or several that are explained together. */
export interface FunctionSpec {
  /** As cel-js takes them. `T`, `K` and `V` stand for any type. */
  readonly signatures: readonly string[]
  /** Markdown. */
  readonly does: string
  /** Expressions with their values. A test evaluates them. */
  readonly examples: readonly (readonly [source: string, value: Json])[]
  /** Gets the receiver and the arguments. Absent if cel-js has the function. */
  readonly run?: (...values: never[]) => unknown
  /** Takes the place of what cel-js does. */
  readonly instead?: (values: readonly unknown[]) => unknown
  /** Counts the work of a call before it is made. By default every part of every argument counts once. */
  readonly cost?: (values: readonly unknown[]) => void
}

/** The cost of a function whose work does not grow with its arguments, or that counts for itself. */
export const free = (): void => undefined

export const nameIn = (signature: string): string => /(\w+)\(/.exec(signature)?.[1] ?? signature

/** The signatures as people read them. */
export const shownSignatures = ({ signatures }: FunctionSpec): readonly string[] =>
  signatures
    .filter((signature) => !signature.startsWith('T.'))
    .map((signature) =>
      signature.replace(/google\.protobuf\.(\w+)/g, (_, name: string) => name.toLowerCase()),
    )
