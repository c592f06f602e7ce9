/** A file on a host. */
export interface LabHostFile {
  readonly path: string
  readonly text: string
  /** Default 0644. */
  readonly mode?: number
  /** Default root. */
  readonly owner?: number
}
