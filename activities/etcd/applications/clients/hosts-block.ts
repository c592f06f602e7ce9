import { bareAddress } from '../../../../dsl/util/address.ts'

export interface NamedAddress {
  readonly name: string
  readonly address: string
}

/**
 * Edits a hosts file so that a marked block lists the names and addresses of a cluster's members. Appends the block if
 * it is missing and preserves the rest of the file. Idempotent.
 * Source: hosts(5).
 */
export function withHosts(text: string, cluster: string, members: readonly NamedAddress[]): string {
  const lines = members.map(({ address, name }) => `${address}\t${name}\n`).join('')
  const block = `${begin(cluster)}\n${lines}${end(cluster)}\n`
  const around = aroundBlock(text, cluster)
  if (around !== undefined) return around.join(block)
  const gap = text === '' || text.endsWith('\n') ? '' : '\n'
  return `${text}${gap}${block}`
}

/** Returns the lines outside the block that map a member to a different address. The first line for a name wins. */
export function shadowed(
  text: string,
  cluster: string,
  members: readonly NamedAddress[],
): readonly NamedAddress[] {
  const others = aroundBlock(text, cluster)?.join('') ?? text
  const named = others.split('\n').flatMap((line) => {
    const [address, ...names] = line.replace(/#.*$/s, '').trim().split(/\s+/)
    return address === undefined ? [] : names.map((name) => ({ name, address: bareAddress(address) }))
  })
  return named.filter(({ name, address }) =>
    members.some((member) => member.name === name && member.address !== address),
  )
}

const begin = (cluster: string) => `# quorate begin: members of ${cluster}`
const end = (cluster: string) => `# quorate end: members of ${cluster}`

/**
 * Returns the text before and after the block. If there are several begin markers, the block starts at the last one
 * before the end marker, so that no unrelated lines are lost.
 */
function aroundBlock(text: string, cluster: string): readonly [string, string] | undefined {
  const lines = text.split(/(?<=\n)/)
  const marks = lines.map((line) => line.replace(/\r?\n?$/, ''))
  const last = marks.indexOf(end(cluster), marks.indexOf(begin(cluster)) + 1)
  const first = marks.lastIndexOf(begin(cluster), last)
  if (first < 0 || last < 0) return undefined
  return [lines.slice(0, first).join(''), lines.slice(last + 1).join('')]
}
