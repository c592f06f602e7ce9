import { charactersPerStep, reserveList, reserveText, spend, spendOn } from './work.ts'
import type { FunctionSpec } from './function-spec.ts'

export const texts: readonly FunctionSpec[] = [
  {
    signatures: ['size(string): int', 'string.size(): int'],
    does: 'The number of characters. Lists, maps and bytes have a size too.',
    examples: [['size("etcd")', 4]],
    cost: ([value]) => spend(typeof value === 'string' ? value.length / 2 : 0),
  },
  {
    signatures: ['string.startsWith(string): bool', 'string.endsWith(string): bool'],
    does: 'Whether the text begins or ends so.',
    examples: [
      ['"etcd-1".startsWith("etcd")', true],
      ['"a.db".endsWith(".db")', true],
    ],
    cost: ([, part]) => spendOn(part),
  },
  {
    signatures: ['string.contains(string): bool'],
    does: 'Whether the text has this part.',
    examples: [['"no space left".contains("space")', true]],
    cost: spendOnSearch,
  },
  {
    signatures: [
      'string.indexOf(string): int',
      'string.indexOf(string, int): int',
      'string.lastIndexOf(string): int',
      'string.lastIndexOf(string, int): int',
    ],
    does: 'Where a part occurs first or last, from 0, or -1. The number says where the search begins.',
    examples: [
      ['"a/b/c".indexOf("/")', 1],
      ['"a/b/c".lastIndexOf("/")', 3],
    ],
    cost: spendOnSearch,
  },
  {
    signatures: ['string.substring(int): string', 'string.substring(int, int): string'],
    does: 'The part from one place up to another, which is left out.',
    examples: [['"v3.5.21".substring(1, 4)', '3.5']],
  },
  {
    signatures: ['string.lowerAscii(): string', 'string.upperAscii(): string'],
    does: 'The text in small or capital letters.',
    examples: [
      ['"Web".lowerAscii()', 'web'],
      ['"Web".upperAscii()', 'WEB'],
    ],
  },
  {
    signatures: ['string.trim(): string'],
    does: 'The text without spaces and line ends around it.',
    examples: [['" ok\\n".trim()', 'ok']],
  },
  {
    signatures: ['string.trimPrefix(string): string'],
    does: 'The text without this beginning, if it has it.',
    examples: [['"v3.5".trimPrefix("v")', '3.5']],
    run: (text: string, start: string) => (text.startsWith(start) ? text.slice(start.length) : text),
  },
  {
    signatures: ['string.trimSuffix(string): string'],
    does: 'The text without this end, if it has it.',
    examples: [['"85%".trimSuffix("%")', '85']],
    run: (text: string, end: string) => (text.endsWith(end) ? text.slice(0, text.length - end.length) : text),
  },
  {
    signatures: ['string.replace(string, string): string', 'string.replace(string, string, int): string'],
    does: 'Replaces a part everywhere, or so many times. The part is no pattern.',
    examples: [
      ['"a.b.c".replace(".", "-")', 'a-b-c'],
      ['"a.b.c".replace(".", "-", 1)', 'a-b.c'],
    ],
    run: replaced,
    cost: spendOnSplit,
  },
  {
    signatures: ['string.split(string): list<string>', 'string.split(string, int): list<string>'],
    does: 'The parts between a separator, or at most so many.',
    examples: [['"a=b=c".split("=", 2)', ['a', 'b=c']]],
    cost: spendOnSplit,
  },
  {
    signatures: ['string.lines(): list<string>'],
    does: 'The lines, without their ends.',
    examples: [['"a\\nb\\n".lines()', ['a', 'b']]],
    run(text: string) {
      const lines = text.split(/\r?\n/)
      reserveList(lines.length)
      return lines.at(-1) === '' ? lines.slice(0, -1) : lines
    },
    cost: spendOnCharacters,
  },
  {
    signatures: ['list<string>.join(): string', 'list<string>.join(string): string'],
    does: 'One text of all, with a separator between them.',
    examples: [['["a", "b"].join(", ")', 'a, b']],
    cost([list, separator]) {
      const items: readonly unknown[] = Array.isArray(list) ? list : []
      spend(items.length)
      reserveText(items.reduce<number>((sum, item) => sum + lengthOf(item) + lengthOf(separator), 0))
    },
  },
  {
    signatures: ['urlEncode(string): string'],
    does: 'The text as one part of the path or the query of a URL.',
    examples: [['urlEncode("/mnt/a&b #1")', '%2Fmnt%2Fa%26b%20%231']],
    run: (text: string) => fitting(encodeURIComponent(text)),
    cost: spendOnCharacters,
  },
  {
    signatures: ['shellQuote(string): string'],
    does: 'The text as one word of a POSIX shell, for a file or a command that a person copies. The items of `run` need no quotes.',
    examples: [['shellQuote("a b")', "'a b'"]],
    run: (text: string) => fitting(`'${text.replaceAll("'", String.raw`'\''`)}'`),
    cost: spendOnCharacters,
  },
]

export const lengthOf = (value: unknown): number => (typeof value === 'string' ? value.length : 0)

export function spendOnCharacters([text]: readonly unknown[]): void {
  spend(lengthOf(text))
}

export function fitting(text: string): string {
  reserveText(text.length)
  return text
}

/** At worst a search compares the whole part at every place. */
function spendOnSearch([text, part]: readonly unknown[]): void {
  const places = Math.max(1, lengthOf(text) - lengthOf(part))
  spend((places * Math.ceil((lengthOf(part) + 1) / 32)) / charactersPerStep)
}

function spendOnSplit(values: readonly unknown[]): void {
  spendOnSearch(values)
  spend(lengthOf(values[0]) / Math.max(1, lengthOf(values[1])))
}

function replaced(text: string, part: string, by: string, most = -1n): string {
  const pieces = part === '' ? ['', ...Array.from(text), ...(text === '' ? [] : [''])] : text.split(part)
  const count = most < 0n ? pieces.length - 1 : Math.min(Number(most), pieces.length - 1)
  reserveText(text.length + count * (by.length - part.length))
  return [pieces.slice(0, count + 1).join(by), ...pieces.slice(count + 1)].join(part)
}
