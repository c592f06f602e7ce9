import { Readable } from 'node:stream'
import { expect, test } from '@jest/globals'
import { collect } from '../../../common/in-order.ts'
import { parseStaged, stagedText } from './staged.ts'

const identity = { cluster: 'démo', clusterId: 'c1a5' }
const keys = Array.from({ length: 3000 }, (_, at) => ({
  key: Buffer.from([at >> 8, at, 10, 0xff]),
  value: Buffer.alloc(at % 500, at),
  present: at % 2 === 0 ? undefined : { value: Buffer.from(']}'), revision: at },
}))

const written = async () =>
  (await collect(stagedText(identity, Readable.from([keys.slice(0, 7), [], keys.slice(7)])))).join('')

function read(text: string, as = identity) {
  const bytes = Buffer.from(text)
  const chunks = Array.from({ length: Math.ceil(bytes.length / 33) }, (_, at) =>
    bytes.subarray(33 * at, 33 * at + 33),
  )
  return collect(parseStaged(Readable.from(chunks), 'The file', as))
}

test('a file is one JSON object, and is read alike in lines and as one line', async () => {
  const text = await written()
  expect(text.split('\n').length).toBeGreaterThan(5)
  for (const form of [text, JSON.stringify(JSON.parse(text))])
    expect(JSON.stringify(await read(form))).toBe(JSON.stringify(keys))
})

test('a part of a file, a damaged one, and that of another cluster are errors', async () => {
  const text = await written()
  await expect(read(text.slice(0, -3))).rejects.toThrow('is incomplete')
  await expect(read('')).rejects.toThrow('is incomplete')
  await expect(read(text.replace('"key"', '"kex"'))).rejects.toThrow('is damaged')
  await expect(read(text, { ...identity, cluster: 'other' })).rejects.toThrow('does not contain staged keys')
  await expect(read(text, { ...identity, clusterId: 'f' })).rejects.toThrow('different cluster ID')
})
