import { createHash } from 'node:crypto'
import { type Accident, accidents } from './accidents.ts'

export interface Sequence {
  readonly title: string
  readonly pick: number
  readonly accidents: readonly Accident[]
  /** True if etcd requires a password. The worker is then restarted, so that it has no token. */
  readonly password: boolean
}

export const sequenceCount = 100

/** Selects sequences by number (`7 20-30`) or by name (`password,majority-empty,all-started`). */
export function selectSequences(selection: string, seed: number): readonly Sequence[] {
  return selection.split(/\s+/).flatMap((word) => {
    if (!/^\d/.test(word)) return named(word)
    const [from = 0, to = from] = word.split('-').map(Number)
    return Array.from({ length: to - from + 1 }, (_, at) => draw(from + at, seed))
  })
}

function named(title: string): Sequence {
  const names = title.split(',')
  const found = names
    .filter((name) => name !== 'password')
    .map((name) => accidents.find((one) => one.name === name) ?? unknown(name))
  return { title, pick: 0, accidents: found, password: names.includes('password') }
}

function unknown(name: string): never {
  throw new Error(`There is no accident named ${name}.`)
}

/** Every tenth sequence is harmless. The others start with each of the accidents in turn. */
function draw(number: number, seed: number): Sequence {
  const bytes = createHash('sha256').update(`${seed} ${number}`).digest()
  const isHarmless = number % 10 === 0
  const pool = accidents.filter(
    ({ harmless = false, name }) => harmless === isHarmless || name === 'backed-up',
  )
  const drawn = [number, bytes.readUInt8(0), bytes.readUInt8(1)]
    .slice(0, 2 + (bytes.readUInt8(2) % 2))
    .flatMap((choice) => pool.splice(choice % pool.length, 1))
  const password = bytes.readUInt8(3) % 5 === 0
  const names = [...(password ? ['password'] : []), ...drawn.map(({ name }) => name)]
  return { title: `${number} ${names.join()}`, pick: bytes.readUInt8(4), accidents: drawn, password }
}
