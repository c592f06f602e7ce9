/** Keeps the last `limitBytes` of a stream. */
export class Tail {
  #chunks: Buffer[] = []
  #kept = 0
  #total = 0
  readonly #limitBytes: number

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes
  }

  push(chunk: Buffer): void {
    if (chunk.length === 0) return
    this.#chunks.push(chunk)
    this.#kept += chunk.length
    this.#total += chunk.length
    while (this.#kept - (this.#chunks[0]?.length ?? 0) >= this.#limitBytes) {
      this.#kept -= this.#chunks.shift()?.length ?? 0
    }
  }

  /** The number of bytes discarded from the start of the stream. */
  get lostBytes(): number {
    return Math.max(0, this.#total - this.#limitBytes)
  }

  text(): string {
    const all = Buffer.concat(this.#chunks)
    return all.subarray(Math.max(0, all.length - this.#limitBytes)).toString('utf8')
  }
}
