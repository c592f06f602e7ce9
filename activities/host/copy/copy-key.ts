// The temporary key with which the source of a copy logs in to the destination.
import { isIP } from 'node:net'
import { isLoopback } from '../../../dsl/util/address.ts'
import { ActionError } from '../../common/failure.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'
import { shellCommand } from '../ssh/quote.ts'
import type { Transfer } from './copy-transfer.ts'

/**
 * Removes all lines that end with TAG from ~/.ssh/authorized_keys, and adds one with OPTIONS and KEY if they are given.
 * The file is replaced only by one that was read back whole. The key expires after two hours, in the system's time zone,
 * which covers a change to summer time. Source: sshd(8), AUTHORIZED_KEYS FILE FORMAT.
 * Arguments: TAG [OPTIONS KEY].
 */
const script = String.raw`
umask 077
LC_ALL=C; export LC_ALL; unset TZ
fail() { echo "$1" >&2; exit 1; }
dir=$HOME/.ssh
file=$dir/authorized_keys lock=$dir/.quorate-lock new=$dir/authorized_keys.quorate.$$
[ $# -eq 3 ] || grep -q " $1\$" "$file" 2>/dev/null || exit 0
[ ! -L "$file" ] || fail 'it is a link, which Quorate does not change'
[ ! -e "$file" ] || { [ -O "$file" ] && [ -w "$file" ]; } || fail 'it is read-only, or belongs to another user'
[ -d "$dir" ] || mkdir -p "$dir" || exit 1
tries=0 missing=0
until why=$(mkdir "$lock" 2>&1); do
  [ -d "$lock" ] || missing=$((missing + 1))
  tries=$((tries + 1))
  [ "$missing" -lt 3 ] && [ "$tries" -le 100 ] || fail "$why"
  # Nothing holds the lock for five seconds, so its owner has died.
  [ "$tries" -ne 50 ] || rmdir "$lock" 2>/dev/null
  sleep 0.1 2>/dev/null || sleep 1
done
trap 'rm -f "$new"; rmdir "$lock"' EXIT
trap 'exit 1' HUP INT TERM XFSZ
text=
if [ -e "$file" ]; then text=$(sed "/ $1\$/d" "$file") && cp -p "$file" "$new" || exit 1; fi
if [ $# -eq 3 ]; then
  end=$(($(date +%s) + 7200))
  end=$(date -d "@$end" +%Y%m%d%H%M 2>/dev/null || date -r "$end" +%Y%m%d%H%M) || exit 1
  text=$(printf '%s\n' ${'$'}{text:+"$text"} "expiry-time=\"$end\",$2 $3 $1")
fi
printf '%s\n' "$text" >"$new" && [ "$(cat "$new")" = "$text" ] || fail 'a new one could not be written whole'
sync "$new" 2>/dev/null || sync
mv -f "$new" "$file"`

export const authorizeArgv = (
  tag: string,
  ...entry: [] | [options: string, key: string]
): readonly string[] => ['sh', '-c', script, 'quorate-authorize', tag, ...entry]

/**
 * Lets a key run `command` on the destination, and only from the addresses of the source. Returns the reason if that is
 * not possible.
 */
export async function authorize(
  transfer: Transfer,
  publicKey: string,
  command: readonly string[],
): Promise<string | undefined> {
  const { to, tag } = transfer
  const from = await addressesOfSource(transfer)
  // sshd supports only the escape `\"`.
  const forced = `${shellCommand(command)} "$SSH_ORIGINAL_COMMAND"`.replaceAll('"', '\\"')
  const options = `from="${from.join(',')}",restrict,command="${forced}"`
  const { code, stderr } = await to.exec({ argv: authorizeArgv(tag, options, publicKey) })
  if (code === 0) return undefined
  return `~/.ssh/authorized_keys on ${to.name} could not be changed: ${redactedEnd(stderr.trim(), 500)}`
}

/** Removes the transfer's key from the destination's authorized_keys. */
export async function revoke({ to, tag }: Transfer): Promise<void> {
  const { code, stderr } = await to.exec({ argv: authorizeArgv(tag) })
  if (code === 0) return
  throw new ActionError(
    `A temporary key could not be removed from ~/.ssh/authorized_keys on ${to.name} (${redactedEnd(stderr.trim(), 500)}). ` +
      `The file is unchanged. The key can only run the receiver of a copy, and expires in two hours. Remove the line that ends with ${tag}.`,
  )
}

const addressesScript =
  'PATH=$PATH:/sbin:/usr/sbin; ip -o addr show scope global || hostname -I || ifconfig | grep inet'

/** The source may connect from any of its addresses. Behind NAT the login fails, and the copy goes through the worker. */
async function addressesOfSource({ from, to }: Transfer): Promise<readonly string[]> {
  const { stdout } = await from.exec({ argv: ['sh', '-c', addressesScript], reads: true })
  const words = stdout.replace(/\b(brd|broadcast|netmask) \S+/g, '').split(/[\s/]+/)
  const own = words.filter((word) => isIP(word) !== 0 && !word.includes('%') && !isLoopback(word))
  const sameMachine = isLoopback(to.address) || to.address === from.address
  return [...new Set([from.address, ...(sameMachine ? ['127.0.0.1', '::1'] : []), ...own])].slice(0, 50)
}
