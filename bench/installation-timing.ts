import { readFileSync } from 'node:fs'
import process from 'node:process'

interface Timing {
  readonly ms: number
  /** The CPU time of this process and its child commands. It excludes the worker and Temporal. */
  readonly cpuMs: number
}

type Timings = ReadonlyMap<string, Timing>

export type Time = <Result>(name: string, work: () => Promise<Result>) => Promise<Result>

export function createStopwatch(say: (line: string) => void): { time: Time; timings: Timings } {
  const timings = new Map<string, Timing>()
  const time: Time = async (name, work) => {
    const [beganMs, cpuBeforeMs] = [performance.now(), usedCpuMs()]
    const result = await work()
    const timing = { ms: performance.now() - beganMs, cpuMs: usedCpuMs() - cpuBeforeMs }
    timings.set(name, timing)
    say(`${name}: ${timeText(timing.ms)}, CPU ${timeText(timing.cpuMs)}`)
    return result
  }
  return { time, timings }
}

/** Fields 16 and 17 of proc_pid_stat(5) are the times of the children that have exited, in hundredths of a second. */
function usedCpuMs(): number {
  const { user, system } = process.cpuUsage()
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)?.split(' ') ?? []
  return (user + system) / 1000 + 10 * (Number(fields[13]) + Number(fields[14]))
}

const timeText = (ms: number): string => (ms < 1000 ? `${ms.toFixed(0)} ms` : `${(ms / 1000).toFixed(1)} s`)

/** The operation that loses the most time on the large installation comes first. */
export function comparisonTable(onSmall: Timings, onLarge: Timings): string {
  const rows = [...onLarge]
    .map(([name, large]) => ({ name, small: onSmall.get(name) ?? { ms: NaN, cpuMs: NaN }, large }))
    .toSorted((a, b) => b.large.ms - b.small.ms - (a.large.ms - a.small.ms))
    .map(({ name, small, large }) => [
      name,
      ...[small.ms, large.ms].map(timeText),
      (large.ms / small.ms).toFixed(1),
      ...[small.cpuMs, large.cpuMs].map(timeText),
    ])
  const head = ['Operation', 'Small', 'Large', 'Ratio', 'CPU, small', 'CPU, large']
  return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}
