import { Duration } from '@marcbachmann/cel-js/evaluator'
import { durationText } from '../../util/duration.ts'
import { spend } from './work.ts'
import type { FunctionSpec } from './function-spec.ts'
import { reservedText, lengthOf } from './texts.ts'

const time = 'google.protobuf.Timestamp'
const span = 'google.protobuf.Duration'
const noon = 'timestamp("2026-03-01T12:30:15Z")'

export const times: readonly FunctionSpec[] = [
  {
    signatures: [`timestamp(string): ${time}`, `timestamp(int): ${time}`],
    does: 'Creates a timestamp from an RFC 3339 string, such as `run.startedAt`, or from seconds since the Unix epoch. Timestamps can be compared, and subtracting one from another gives a duration. To return a timestamp from an expression, convert it to a string or a number.',
    examples: [[`${noon} > timestamp(0)`, true]],
    cost: () => spend(20),
  },
  {
    signatures: [`duration(string): ${span}`],
    does: 'Parses a duration with the units `h`, `m`, `s` and `ms`. Durations can be compared or added to a timestamp.',
    examples: [['duration("90m") > duration("1h")', true]],
    // cel-js parses durations with a regular expression that takes cubic time on a long sequence of digits.
    cost: ([text]) => spend(20 + lengthOf(text) ** 3 / 50),
  },
  {
    signatures: [`duration(int): ${span}`],
    does: 'Creates a duration from milliseconds, the unit of inputs of type `duration`.',
    examples: [[`string(${noon} + duration(60000))`, '2026-03-01T12:31:15Z']],
    run: (ms: bigint) => new Duration(ms / 1000n, Number(ms % 1000n) * 1_000_000),
  },
  {
    signatures: [`string(${time}): string`],
    does: 'Formats the timestamp as RFC 3339 in UTC.',
    examples: [['string(timestamp(0))', '1970-01-01T00:00:00Z']],
    run(at: Date) {
      spend(40)
      return at.toISOString().replace('.000Z', 'Z')
    },
  },
  {
    signatures: [`int(${time}): int`],
    does: 'Returns the seconds since the Unix epoch.',
    examples: [[`int(${noon})`, 1772368215]],
    run: (at: Date) => BigInt(Math.floor(at.getTime() / 1000)),
  },
  {
    signatures: [`${time}.format(string): string`],
    does: 'Formats the timestamp in UTC. Supports `%Y`, `%m`, `%d`, `%H`, `%M`, `%S` and `%%`, as in `date`.',
    examples: [[`${noon}.format("backup-%Y%m%d-%H%M")`, 'backup-20260301-1230']],
    run: formatted,
    cost: ([, layout]) => spend(40 + 2 * lengthOf(layout)),
  },
  {
    signatures: ['getFullYear', 'getMonth', 'getDate', 'getDayOfMonth', 'getDayOfWeek'].map(
      (name) => `${time}.${name}(): int`,
    ),
    does: 'Returns a component of the date in UTC. `getDate` counts from 1. Months and `getDayOfMonth` count from 0, and Sunday is 0.',
    examples: [
      [`[${noon}].map(t, [t.getFullYear(), t.getMonth(), t.getDate()])`, [[2026, 2, 1]]],
      [`[${noon}].map(t, [t.getDayOfMonth(), t.getDayOfWeek()])`, [[0, 0]]],
    ],
  },
  {
    signatures: ['getHours', 'getMinutes', 'getSeconds', 'getMilliseconds'].map(
      (name) => `${time}.${name}(): int`,
    ),
    does: 'Returns a component of the time of day in UTC. For a duration, returns the total length in that unit.',
    examples: [
      [`${noon}.getHours()`, 12],
      ['[duration("2m")].map(d, [d.getMinutes(), d.getSeconds(), d.getMilliseconds()])', [[2, 120, 120000]]],
    ],
  },
  {
    signatures: ['asDuration(int): string'],
    does: 'Formats milliseconds as a human-readable duration.',
    examples: [['asDuration(90000)', '1m30s']],
    run: (ms: bigint) => durationText(Number(ms)),
    cost: () => spend(40),
  },
]

function formatted(at: Date, layout: string): string {
  const parts = at.toISOString().split(/[-T:.]/)
  return reservedText(
    layout.replace(/%(.?)/gs, (whole, letter: string) => {
      const part = letter === '%' ? '%' : parts[['Y', 'm', 'd', 'H', 'M', 'S'].indexOf(letter)]
      if (part === undefined)
        throw new Error(`"format" supports %Y, %m, %d, %H, %M, %S and %%, but not ${whole}`)
      return part
    }),
  )
}
