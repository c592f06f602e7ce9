import { shortened } from '../../util/text.ts'
import { spend } from './work.ts'
import type { FunctionSpec } from './function-spec.ts'
import { compare } from './order.ts'

const cost = (): void => spend(100)

export const versions: readonly FunctionSpec[] = [
  {
    signatures: ['compareVersions(string, string): int'],
    does: 'Compares two versions according to [Semantic Versioning](https://semver.org/#spec-item-11). Returns -1 if the first is older, 1 if the first is newer, and 0 if they are equal. A leading `v` is allowed, and missing components count as 0. Fails if a string is not a version.',
    examples: [
      ['compareVersions("3.10", "v3.9.2")', 1],
      ['compareVersions("3.6.0-rc.1", "3.6")', -1],
    ],
    run: (a: string, b: string) => BigInt(Math.sign(compare(keyOf(a), keyOf(b)))),
    cost,
  },
  {
    signatures: ['versionParts(string): list<int>'],
    does: 'Returns the numeric components of a version, padded with zeros to at least three.',
    examples: [
      ['versionParts("v3.5")', [3, 5, 0]],
      ['["3.10.0", "3.9.1"].sortedBy(v, versionParts(v))', ['3.9.1', '3.10.0']],
    ],
    run: (text: string) => parsed(text).numbers,
    cost,
  },
  {
    signatures: ['isVersion(string): bool'],
    does: 'Tests whether the string is a version that these functions accept.',
    examples: [['isVersion("latest")', false]],
    run: (text: string) => partsOf(text) !== undefined,
    cost,
  },
]

const version = /^v?(\d{1,15}(?:\.\d{1,15}){0,5})(?:-([\dA-Za-z.-]+))?(?:\+[\dA-Za-z.+-]+)?$/

const partsOf = (text: string) => (text.length > 100 ? undefined : (version.exec(text) ?? undefined))

function parsed(text: string): { readonly numbers: readonly bigint[]; readonly before: readonly string[] } {
  const [, digits, before] = partsOf(text) ?? []
  if (digits === undefined) throw new Error(`${JSON.stringify(shortened(text, 40))} is not a valid version`)
  const numbers = digits.split('.').map(BigInt)
  while (numbers.length < 3) numbers.push(0n)
  return { numbers, before: before?.split('.') ?? [] }
}

/** Returns a sort key: a release sorts after its pre-releases, and numeric pre-release identifiers before others. */
function keyOf(text: string): readonly unknown[] {
  const { numbers, before } = parsed(text)
  const significant = numbers.slice(0, numbers.findLastIndex((number) => number !== 0n) + 1)
  return [
    significant,
    before.length === 0,
    before.map((part) => (/^\d+$/.test(part) ? [0, BigInt(part)] : [1, part])),
  ]
}
