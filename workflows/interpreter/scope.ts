import type { Json } from '../../dsl/program/program.ts'
import type { Values } from '../../dsl/util/json.ts'

/** The values that are known before the first step. */
export interface InitialValues {
  readonly inputs: Values
  /** `run.id`, `run.runbook`, `run.startedAt` and `run.by`, as strings. */
  readonly run: Values
  /** The parts of the inventory that the program can read. */
  readonly inventory?: Values
}

/**
 * The values that expressions can read at one point of a run: `inputs`, `run`, `vars`, `steps` and loop variables.
 * Each loop iteration has its own scope. Step outputs are local to the iteration, but variables are not.
 */
export class Scope {
  readonly #initial: InitialValues
  readonly #locals: Values
  readonly #shared: Shared
  #outputs: Values
  #latest: Readonly<Record<'vars' | 'steps' | 'values', Values>> | undefined

  private constructor(initial: InitialValues, locals: Values, shared: Shared, outputs: Values) {
    this.#initial = initial
    this.#locals = locals
    this.#shared = shared
    this.#outputs = outputs
  }

  static of(initial: InitialValues): Scope {
    return new Scope(initial, {}, { variables: { current: {} } }, {})
  }

  /** Returns a scope with an additional name, such as a loop variable. */
  with(name: string, value: Json): Scope {
    return new Scope(this.#initial, { ...this.#locals, [name]: value }, this.#shared, this.#outputs)
  }

  /** Returns the scope for a called runbook, which sees its own inputs and `run`. */
  forCall(inputs: Values): Scope {
    return Scope.of({ ...this.#initial, inputs })
  }

  /** Returns an independent copy that is not marked as ended. */
  copy(): Scope {
    return new Scope(this.#initial, this.#locals, { variables: { ...this.#shared.variables } }, this.#outputs)
  }

  withoutVariables(): Scope {
    return new Scope(this.#initial, this.#locals, { variables: { current: {} } }, this.#outputs)
  }

  /** Returns the scope for steps that run even after an `end` step. */
  despiteEnd(): Scope {
    return new Scope(this.#initial, this.#locals, { variables: this.#shared.variables }, this.#outputs)
  }

  /** The message of the `end` step that this runbook has reached. */
  get ended(): string | undefined {
    return this.#shared.ended
  }

  end(message: string): void {
    this.#shared.ended = message
  }

  /** Merges in the outputs of a branch that started from a copy of this scope. */
  addOutputsOf(branch: Scope): void {
    this.#outputs = { ...this.#outputs, ...branch.#outputs }
  }

  /** The inventory, even if a loop variable shadows it. */
  get inventory(): Values | undefined {
    return this.#initial.inventory
  }

  setOutput(id: string, output: Json): void {
    this.#outputs = { ...this.#outputs, [id]: output }
  }

  setVariables(values: Values): void {
    const { variables } = this.#shared
    variables.current = { ...variables.current, ...values }
  }

  /** Returns the same object until a value changes. */
  values(): Values {
    const [vars, steps] = [this.#shared.variables.current, this.#outputs]
    if (this.#latest?.vars !== vars || this.#latest.steps !== steps)
      this.#latest = { vars, steps, values: { ...this.#initial, vars, steps, ...this.#locals } }
    return this.#latest.values
  }
}

/** State that loop iterations share with the enclosing steps. */
interface Shared {
  readonly variables: { current: Values }
  ended?: string
}
