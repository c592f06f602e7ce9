import { createReadStream, existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join, relative, resolve } from 'node:path'
import { createFile, makeDirectory } from '../../disk/durable.ts'
import { argvText } from '../../dsl/util/argv-text.ts'
import { countOf, messageOf } from '../../dsl/util/text.ts'
import { fits } from '../../dsl/util/wildcard.ts'
import { type Command, UsageError } from '../command.ts'

export const inventoryImport: Command = {
  name: 'inventory import',
  usage: '[FILE] [--out PATH] [--omit NAME]',
  summary: 'convert an Ansible inventory',
  details: `Reads the output of ansible-inventory --list from FILE or standard input, with or without --yaml and --export.
Writes hosts, groups, variables and SSH settings, and lists what it left out. It contacts no host and never overwrites a file.

  ansible-inventory -i hosts --list | quorate inventory import

Vaulted values, and variables that look secret, are left out. Ansible decrypts files that are vaulted as a whole, so read
the result before you commit it.`,
  flags: {
    out: {
      short: 'o',
      value: 'PATH',
      help: 'the new file, or a new directory if it does not end in .yaml (default: inventory.yaml)',
    },
    omit: { value: 'NAME', multiple: true, help: 'leave out this variable; * matches any text' },
  },
  positionals: { min: 0, max: 1 },
  async run({ positionals: [file = '-'], flags, print }) {
    const out = flags.text('out') ?? 'inventory.yaml'
    if (existsSync(out))
      throw new UsageError(`${out} already exists. Choose another path with --out. Nothing was written.`)
    const directory = resolve(isYaml(out) ? dirname(out) : out)
    const { readListing } = await import('../ansible/listing.ts')
    const { convertListing } = await import('../ansible/convert.ts')
    const { inventoryTexts } = await import('../ansible/inventory-texts.ts')
    const { noteLines } = await import('../ansible/notes.ts')
    const imported = convertListing(readListing(await readInput(file)), {
      omits: (name) => flags.texts('omit').some((pattern) => fits(pattern, name)),
      pathOf: (path) => (/^[/~]/.test(path) ? path : relative(directory, path)),
    })
    const { notes } = imported
    const [hosts, groups] = [Object.keys(imported.hosts).length, Object.keys(imported.groups).length]
    if (hosts === 0)
      throw new UsageError(
        [
          'The input has no usable hosts. Check the -i of ansible-inventory. Nothing was written.',
          ...noteLines(notes),
        ].join('\n'),
      )
    const files = await checkedFiles(out, directory, inventoryTexts(imported))
    makeDirectory(directory)
    for (const { file: path, text } of files) createFile(path, text)
    const lines = [
      `Wrote ${countOf(hosts, 'host')} and ${countOf(groups, 'group')} to ${out}.`,
      ...noteLines(notes),
      '',
      'Read the variables before you commit them: a secret with an ordinary name is not recognized.',
      isYaml(out)
        ? `To add an etcd cluster: ${argvText(['quorate', 'inventory', 'discover', 'HOST', '--inventory', out])}`
        : `To use it, set QUORATE_INVENTORY=${argvText([out])}.`,
    ]
    print({ written: files.map((one) => one.file), hosts, groups, notes }, lines.join('\n'))
  },
}

const isYaml = (path: string): boolean => /\.ya?ml$/i.test(path)

async function readInput(file: string): Promise<string> {
  const { listingLimits, tooMuch } = await import('../ansible/listing.ts')
  const { decoded } = await import('../../activities/common/text-file.ts')
  if (file === '-' && process.stdin.isTTY)
    throw new UsageError(
      'Name a file, or run: ansible-inventory -i INVENTORY --list | quorate inventory import',
    )
  const chunks: Buffer[] = []
  let bytes = 0
  try {
    for await (const chunk of (file === '-'
      ? process.stdin
      : createReadStream(file)) as AsyncIterable<Buffer>) {
      if ((bytes += chunk.length) > listingLimits.jsonBytes) break
      chunks.push(chunk)
    }
  } catch (error) {
    throw new UsageError(`Cannot read ${file}: ${messageOf(error)}. Nothing was written.`)
  }
  if (bytes > listingLimits.jsonBytes) throw tooMuch('The input is larger than the limit of 64 MiB')
  return decoded(Buffer.concat(chunks))
}

/** Names the files, and checks them as a worker would. */
async function checkedFiles(out: string, baseDirectory: string, texts: readonly string[]) {
  const { tooMuch } = await import('../ansible/listing.ts')
  const { maxInventoryBytes } = await import('../../worker/inventory/files.ts')
  const { readInventoryDirectory } = await import('../../dsl/inventory/inventory-file.ts')
  const less = 'Leave out variables with --omit, or hosts with the --limit of ansible-inventory.'
  if (Buffer.byteLength(texts.join('')) > maxInventoryBytes)
    throw tooMuch('The inventory would exceed the limit of 8 MiB', less)
  if (isYaml(out) && texts.length > 1)
    throw tooMuch('The inventory is too large for one file', 'Write it to a directory, with --out inventory.')
  const files = texts.map((text, at) => ({
    file: isYaml(out) ? out : join(out, `part-${String(at + 1).padStart(2, '0')}.yaml`),
    text,
  }))
  const read = readInventoryDirectory(out, files, { baseDirectory, home: homedir() })
  if (read.ok) return files
  throw tooMuch(`The inventory would be invalid: ${read.problems[0]?.message.replace(/\.$/, '')}`, less)
}
