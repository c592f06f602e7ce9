/** The width and colours of lines. */
export interface LineOptions {
  readonly columns: number
  readonly colour: boolean
}

export interface ViewOptions extends LineOptions {
  /** The terminal height. Steps are omitted if the lines do not fit. By default, all steps are shown. */
  readonly rows?: number
  /** Shows a question's evidence and approval terms. */
  readonly details?: boolean
  /** Milliseconds since the epoch. */
  readonly now: number
  /** Set while Temporal is unreachable. */
  readonly unreachableSinceMs?: number
}
