/** Outputs and partial samples, whose shape a test checks at run time. */
export type Untyped = ReturnType<typeof JSON.parse>
