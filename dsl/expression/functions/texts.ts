import { charactersPerStep, reserveList, reserveText, spend, spendOn } from './work.ts'
import type { FunctionSpec } from './function-spec.ts'

export const texts: readonly FunctionSpec[] = [
  {
    signatures: ['size(string): int', 'string.size(): int'],
    does: 'Returns the number of characters. Lists, maps and bytes also have a size.',
    examples: [['size("etcd")', 4]],
    cost: ([value]) => spend(typeof value === 'string' ? value.length / 2 : 0),
  },
  {
    signatures: ['string.startsWith(string): bool', 'string.endsWith(string): bool'],
    does: 'Tests whether the string has the given prefix or suffix.',
    examples: [
      ['"etcd-1".startsWith("etcd")', true],
      ['"a.db".endsWith(".db")', true],
    ],
    cost: ([, part]) => spendOn(part),
  },
  {
    signatures: ['string.contains(string): bool'],
    does: 'Tests whether the string contains the substring.',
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
    does: 'Returns the zero-based index of the first or last occurrence of a substring, or -1 if there is none. The optional number is the index at which the search starts.',
    examples: [
      ['"a/b/c".indexOf("/")', 1],
      ['"a/b/c".lastIndexOf("/")', 3],
    ],
    cost: spendOnSearch,
  },
  {
    signatures: ['string.substring(int): string', 'string.substring(int, int): string'],
    does: 'Returns the substring from the start index (inclusive) to the end index (exclusive).',
    examples: [['"v3.5.21".substring(1, 4)', '3.5']],
  },
  {
    signatures: ['string.lowerAscii(): string', 'string.upperAscii(): string'],
    does: 'Converts the string to lowercase or uppercase.',
    examples: [
      ['"Web".lowerAscii()', 'web'],
      ['"Web".upperAscii()', 'WEB'],
    ],
  },
  {
    signatures: ['string.trim(): string'],
    does: 'Removes leading and trailing whitespace, including newlines.',
    examples: [['" ok\\n".trim()', 'ok']],
  },
  {
    signatures: ['string.trimPrefix(string): string'],
    does: 'Removes the prefix, if present.',
    examples: [['"v3.5".trimPrefix("v")', '3.5']],
    run: (text: string, start: string) => (text.startsWith(start) ? text.slice(start.length) : text),
  },
  {
    signatures: ['string.trimSuffix(string): string'],
    does: 'Removes the suffix, if present.',
    examples: [['"85%".trimSuffix("%")', '85']],
    run: (text: string, end: string) => (text.endsWith(end) ? text.slice(0, text.length - end.length) : text),
  },
  {
    signatures: ['string.replace(string, string): string', 'string.replace(string, string, int): string'],
    does: 'Replaces all occurrences of a substring, or at most the given number. The substring is literal text, not a pattern.',
    examples: [
      ['"a.b.c".replace(".", "-")', 'a-b-c'],
      ['"a.b.c".replace(".", "-", 1)', 'a-b.c'],
    ],
    run: replaced,
    cost: spendOnSplit,
  },
  {
    signatures: ['string.split(string): list<string>', 'string.split(string, int): list<string>'],
    does: 'Splits the string on a separator, optionally into at most the given number of parts.',
    examples: [['"a=b=c".split("=", 2)', ['a', 'b=c']]],
    cost: spendOnSplit,
  },
  {
    signatures: ['string.lines(): list<string>'],
    does: 'Splits the string into lines, without line endings.',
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
    does: 'Concatenates the strings, with an optional separator.',
    examples: [['["a", "b"].join(", ")', 'a, b']],
    cost([list, separator]) {
      const items: readonly unknown[] = Array.isArray(list) ? list : []
      spend(items.length)
      reserveText(items.reduce<number>((sum, item) => sum + lengthOf(item) + lengthOf(separator), 0))
    },
  },
  {
    signatures: ['urlEncode(string): string'],
    does: 'Percent-encodes the string for use as a URL path segment or query value.',
    examples: [['urlEncode("/mnt/a&b #1")', '%2Fmnt%2Fa%26b%20%231']],
    run: (text: string) => reservedText(encodeURIComponent(text)),
    cost: spendOnCharacters,
  },
  {
    signatures: ['shellQuote(string): string'],
    does: 'Quotes the string as a single POSIX shell word, for use in a file or in a command that a user copies. Items in a `run` list do not need quoting.',
    examples: [['shellQuote("a b")', "'a b'"]],
    run: (text: string) => reservedText(`'${text.replaceAll("'", String.raw`'\''`)}'`),
    cost: spendOnCharacters,
  },
]

export const lengthOf = (value: unknown): number => (typeof value === 'string' ? value.length : 0)

export function spendOnCharacters([text]: readonly unknown[]): void {
  spend(lengthOf(text))
}

export function reservedText(text: string): string {
  reserveText(text.length)
  return text
}

/** Charges for a search. In the worst case, the whole substring is compared at every position. */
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
