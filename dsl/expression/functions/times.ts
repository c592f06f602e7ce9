import { Duration } from '@marcbachmann/cel-js/evaluator'
import { durationText } from '../../util/duration.ts'
import { spend } from './work.ts'
import type { FunctionSpec } from './function-spec.ts'
import { fitting, lengthOf } from './texts.ts'

const time = 'google.protobuf.Timestamp'
const span = 'google.protobuf.Duration'
const noon = 'timestamp("2026-03-01T12:30:15Z")'

export const times: readonly FunctionSpec[] = [
  {
    signatures: [`timestamp(string): ${time}`, `timestamp(int): ${time}`],
    does: 'A time, from a text in RFC 3339 such as `run.startedAt`, or from seconds since 1970. Times compare, and their difference is a duration. A result must be turned into a text or a number.',
    examples: [[`${noon} > timestamp(0)`, true]],
    cost: () => spend(20),
  },
  {
    signatures: [`duration(string): ${span}`],
    does: 'A duration in `h`, `m`, `s` and `ms`, to add to a time or to compare.',
    examples: [['duration("90m") > duration("1h")', true]],
    // The pattern with which cel-js reads it takes cubic time on a row of digits.
    cost: ([text]) => spend(20 + lengthOf(text) ** 3 / 50),
  },
  {
    signatures: [`duration(int): ${span}`],
    does: 'The same from milliseconds, as an input of the type `duration` has them.',
    examples: [[`string(${noon} + duration(60000))`, '2026-03-01T12:31:15Z']],
    run: (ms: bigint) => new Duration(ms / 1000n, Number(ms % 1000n) * 1_000_000),
  },
  {
    signatures: [`string(${time}): string`],
    does: 'The time in RFC 3339, in UTC.',
    examples: [['string(timestamp(0))', '1970-01-01T00:00:00Z']],
    run(at: Date) {
      spend(40)
      return at.toISOString().replace('.000Z', 'Z')
    },
  },
  {
    signatures: [`int(${time}): int`],
    does: 'The seconds since 1970.',
    examples: [[`int(${noon})`, 1772368215]],
    run: (at: Date) => BigInt(Math.floor(at.getTime() / 1000)),
  },
  {
    signatures: [`${time}.format(string): string`],
    does: 'The time in UTC, with `%Y`, `%m`, `%d`, `%H`, `%M`, `%S` and `%%` as `date` has them.',
    examples: [[`${noon}.format("backup-%Y%m%d-%H%M")`, 'backup-20260301-1230']],
    run: formatted,
    cost: ([, layout]) => spend(40 + 2 * lengthOf(layout)),
  },
  {
    signatures: ['getFullYear', 'getMonth', 'getDate', 'getDayOfMonth', 'getDayOfWeek'].map(
      (name) => `${time}.${name}(): int`,
    ),
    does: 'A part of the date in UTC. `getDate` counts from 1. Months and `getDayOfMonth` count from 0, and Sunday is 0.',
    examples: [
      [`[${noon}].map(t, [t.getFullYear(), t.getMonth(), t.getDate()])`, [[2026, 2, 1]]],
      [`[${noon}].map(t, [t.getDayOfMonth(), t.getDayOfWeek()])`, [[0, 0]]],
    ],
  },
  {
    signatures: ['getHours', 'getMinutes', 'getSeconds', 'getMilliseconds'].map(
      (name) => `${time}.${name}(): int`,
    ),
    does: 'A part of the time of day in UTC. Of a duration they give the whole length in this unit.',
    examples: [
      [`${noon}.getHours()`, 12],
      ['[duration("2m")].map(d, [d.getMinutes(), d.getSeconds(), d.getMilliseconds()])', [[2, 120, 120000]]],
    ],
  },
  {
    signatures: ['asDuration(int): string'],
    does: 'Milliseconds as people write them.',
    examples: [['asDuration(90000)', '1m30s']],
    run: (ms: bigint) => durationText(Number(ms)),
    cost: () => spend(40),
  },
]

function formatted(at: Date, layout: string): string {
  const parts = at.toISOString().split(/[-T:.]/)
  return fitting(
    layout.replace(/%(.?)/gs, (whole, letter: string) => {
      const part = letter === '%' ? '%' : parts[['Y', 'm', 'd', 'H', 'M', 'S'].indexOf(letter)]
      if (part === undefined)
        throw new Error(`"format" knows %Y, %m, %d, %H, %M, %S and %%, but not ${whole}`)
      return part
    }),
  )
}
