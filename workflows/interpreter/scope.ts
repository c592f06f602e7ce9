import type { Json } from '../../dsl/program/program.ts'
import type { Values } from '../../dsl/util/json.ts'

/** The values that are known before the first step. */
export interface InitialValues {
  readonly inputs: Values
  /** `run.id`, `run.runbook`, `run.startedAt` and `run.by`, as strings. */
  readonly run: Values
  /** The parts of the inventory that the program may read. */
  readonly inventory?: Values
}

/**
 * The values that expressions can read at one point of a run: `inputs`, `run`, `vars`, `steps` and loop variables.
 * Each iteration of a loop has a scope of its own: the outputs of its steps end with it, variables do not.
 */
export class Scope {
  readonly #initial: InitialValues
  readonly #locals: Values
  readonly #shared: Shared
  #outputs: Values

  private constructor(initial: InitialValues, locals: Values, shared: Shared, outputs: Values) {
    this.#initial = initial
    this.#locals = locals
    this.#shared = shared
    this.#outputs = outputs
  }

  static of(initial: InitialValues): Scope {
    return new Scope(initial, {}, { variables: { current: {} } }, {})
  }

  /** The scope with one more name, such as a loop variable. */
  with(name: string, value: Json): Scope {
    return new Scope(this.#initial, { ...this.#locals, [name]: value }, this.#shared, this.#outputs)
  }

  /** The scope of a called runbook: it reads its own inputs and `run`. */
  forCall(inputs: Values): Scope {
    return Scope.of({ ...this.#initial, inputs })
  }

  /** A copy that has not ended. Later changes of one are not seen in the other. */
  copy(): Scope {
    return new Scope(this.#initial, this.#locals, { variables: { ...this.#shared.variables } }, this.#outputs)
  }

  /** The scope for steps that run even after an `end` step. */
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

  /** Adds the outputs of a branch that began with a copy of this scope. */
  addOutputsOf(branch: Scope): void {
    this.#outputs = { ...this.#outputs, ...branch.#outputs }
  }

  /** The inventory, even where a loop variable hides it. */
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

  values(): Values {
    return { ...this.#initial, vars: this.#shared.variables.current, steps: this.#outputs, ...this.#locals }
  }
}

/** What the iterations of a loop share with the steps around it. */
interface Shared {
  readonly variables: { current: Values }
  ended?: string
}
