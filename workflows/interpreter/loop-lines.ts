import type { StepStatus, StepView } from '../contract/ports.ts'
import { countOf } from '../../dsl/util/text.ts'

/** One line of the outline, with its nested lines. */
export interface OutlineLine {
  view: StepView
  /** The iterations of a loop. They come before `children`. */
  loop?: LoopLines
  children: readonly OutlineLine[]
}

/**
 * Statuses by priority. An iteration takes the highest one among its lines, or else the status of its header.
 */
const telling = ['waiting', 'asking', 'running', 'failed', 'undone', 'skipped', 'rescued'] as const

/** The maximum number of iterations that a collapsed loop shows for each status. */
const mostShown: Partial<Record<StepStatus, number>> = { waiting: 50, asking: 50, running: 50, failed: 10 }
const recentShown = 5
const nextShown = 2

/** The iterations of one loop. Collapsing them takes the same time however many there are. */
export class LoopLines {
  readonly iterations: OutlineLine[] = []
  readonly #path: string
  /** The status of each iteration that has changed, as of the last `#update`. */
  readonly #statuses = new Map<number, StepStatus>()
  readonly #byStatus = new Map<StepStatus, Set<number>>()
  readonly #changed = new Set<number>()
  #recent: readonly number[] = []
  #furthest = -1

  constructor(path: string) {
    this.#path = path
  }

  /** Records that a line in an iteration has changed. */
  touch(index: number): void {
    this.#changed.add(index)
    this.#furthest = Math.max(this.#furthest, index)
    if (!this.#recent.includes(index)) this.#recent = [...this.#recent, index].slice(-recentShown)
  }

  /**
   * Returns the running, failed, recently changed and upcoming iterations. All other iterations are summarized in one
   * line per status.
   */
  folded(): readonly OutlineLine[] {
    const counts = this.#counts()
    const next = Array.from({ length: nextShown }, (_, index) => this.#furthest + 1 + index)
    const urgent = [...this.#byStatus].flatMap(([status, all]) => firstOf(all, mostShown[status] ?? 0))
    const shown = [...new Set([...urgent, ...this.#recent, ...next])]
      .filter((index) => index < this.iterations.length)
      .toSorted((a, b) => a - b)
    for (const index of shown) {
      const status = this.#statuses.get(index) ?? 'pending'
      counts.set(status, (counts.get(status) ?? 0) - 1)
    }
    const linesOf = (pending: boolean) =>
      [...counts]
        .filter(([status, count]) => count > 0 && (status === 'pending') === pending)
        .map(([status, count]) => this.#countLine(status, count))
    return [...linesOf(false), ...shown.flatMap((index) => this.iterations[index] ?? []), ...linesOf(true)]
  }

  /**
   * Builds a line that counts hidden iterations. The line's path is unique, because iteration labels never contain `…`.
   */
  #countLine(status: StepStatus, folded: number): OutlineLine {
    const depth = this.iterations[0]?.view.depth ?? 0
    const summary = countOf(folded, 'more item')
    return { view: { step: `${this.#path}[…${status}]`, summary, status, depth, folded }, children: [] }
  }

  #counts(): Map<StepStatus, number> {
    this.#update()
    const counts = new Map([...this.#byStatus].map(([status, { size }]) => [status, size]))
    const untouched = this.iterations.length - this.#statuses.size
    return counts.set('pending', (counts.get('pending') ?? 0) + untouched)
  }

  #update(): void {
    for (const index of this.#changed) {
      const header = this.iterations[index]
      if (header === undefined) continue
      const found = LoopLines.#statusesIn(header, new Set())
      const status = telling.find((one) => found.has(one)) ?? header.view.status
      this.#byStatus.get(this.#statuses.get(index) ?? status)?.delete(index)
      this.#byStatus.set(status, (this.#byStatus.get(status) ?? new Set<number>()).add(index))
      this.#statuses.set(index, status)
    }
    this.#changed.clear()
  }

  static #statusesIn({ view, loop, children }: OutlineLine, found: Set<StepStatus>): Set<StepStatus> {
    found.add(view.status)
    if (loop) for (const [status, count] of loop.#counts()) if (count > 0) found.add(status)
    for (const child of children) LoopLines.#statusesIn(child, found)
    return found
  }
}

function firstOf(all: ReadonlySet<number>, most: number): readonly number[] {
  const first: number[] = []
  if (most > 0) for (const one of all) if (first.push(one) === most) break
  return first
}
