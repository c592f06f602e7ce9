import { expect, test } from '@jest/globals'
import { fc } from '../../../test/support/properties.ts'
import { type JobFrame, JobFrames } from './job-frames.ts'

const expected: readonly JobFrame[] = [
  { kind: 'attached', n: 2 },
  { kind: 'process', id: '7 boot:1' },
  { kind: 'out', bytes: Buffer.from('ä\ncod'), from: 9, isLast: false },
]

function framesOf(chunks: readonly Buffer[]): readonly JobFrame[] {
  const frames: JobFrame[] = []
  const reader = new JobFrames((frame) => frames.push(frame))
  for (const chunk of chunks) reader.push(chunk)
  return frames
}

test('the line break that an open shell adds is not a frame', () => {
  const seen: unknown[] = []
  new JobFrames((frame) => seen.push(frame)).push(Buffer.from('none\n\n'))
  expect(seen).toEqual([{ kind: 'none' }])
})

test('the chunks of the stream do not affect the frames', () => {
  const text = Buffer.from(
    'attached 2\nprocess 7 boot:1\nout 6 9\nä\ncodlost\nerr 3 0 last\na\nbcode 7\nout 0 0 last\nend\n',
  )
  const whole: readonly JobFrame[] = [
    ...expected,
    { kind: 'lost' },
    { kind: 'err', bytes: Buffer.from('a\nb'), from: 0, isLast: true },
    { kind: 'code', code: 7 },
    { kind: 'out', bytes: Buffer.alloc(0), from: 0, isLast: true },
    { kind: 'end' },
  ]
  fc.assert(
    fc.property(fc.array(fc.integer({ min: 0, max: text.length })), (cuts) => {
      const at = [0, ...cuts.toSorted((left, right) => left - right), text.length]
      expect(framesOf(at.slice(1).map((end, i) => text.subarray(at[i], end)))).toEqual(whole)
    }),
  )
})

test.each(['hello\n', 'out -7\n', 'err many\n', 'x'.repeat(2000)])(
  'an unexpected line throws (%#)',
  (line) => {
    expect(() => framesOf([Buffer.from(`attached 1\n${line}`)])).toThrow(line.slice(0, 5))
  },
)
