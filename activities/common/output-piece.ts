import { randomUUID } from 'node:crypto'

export type OutputStream = 'stdout' | 'stderr'

/** Bytes that a running command has printed. Pieces may overlap after a reconnection, and a flood leaves gaps. */
export interface OutputPiece {
  /** Identifies one start of a command. For a job, it is the same whenever a worker attaches. */
  readonly execution: string
  readonly stream: OutputStream
  /** The position of the first byte in its stream. */
  readonly from: number
  readonly bytes: Buffer
  /** Set while a job runs. If this caller stops waiting, the next one gets the rest. */
  readonly outlivesCaller?: boolean
}

export type OnPrint = (piece: OutputPiece) => void

export type OnChunk = (stream: OutputStream, bytes: Buffer) => void

/** Returns a function that passes on the consecutive chunks of a new execution as pieces. */
export function asPieces(onPrint: OnPrint): OnChunk {
  const execution = randomUUID()
  const next = { stdout: 0, stderr: 0 }
  return (stream, bytes) => {
    onPrint({ execution, stream, from: next[stream], bytes })
    next[stream] += bytes.length
  }
}
