/** The width and colours of lines. */
export interface LineOptions {
  readonly columns: number
  readonly colour: boolean
}

export interface ViewOptions extends LineOptions {
  /** The height of the terminal. Steps in the middle are left out if there are more lines. By default all are shown. */
  readonly rows?: number
  /** Shows the evidence and the terms of a question. */
  readonly details?: boolean
  /** Milliseconds since 1970. */
  readonly now: number
  /** Set while Temporal does not answer. */
  readonly unreachableSinceMs?: number
}
