import { chmodSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * A program on a lab host whose calls are counted. A test can block one call to inject a fault while it is in progress.
 */
export interface HeldProgram {
  calls(): number
  /** Blocks a future call before it does anything: 1 is the next call. Only one call can be blocked at a time. */
  hold(next: number): HeldCall
}

export interface HeldCall {
  waits(): boolean
  release(): void
}

/**
 * Replaces the program `name` in the host's `bin` by a script that counts the calls and then runs the program. Calls with
 * an argument `if=` (a `dd` that reads) or `-d` (a `sync` that paces a writer) are not counted.
 */
export function heldProgram({ bin }: { readonly bin: string }, name: string): HeldProgram {
  const path = join(bin, name)
  const [called, held, kept] = [`${path}.called`, `${path}.held`, `${path}.kept`]
  if (existsSync(path) && !existsSync(called)) renameSync(path, kept)
  writeFileSync(called, '')
  writeFileSync(path, script)
  chmodSync(path, 0o755)
  const calls = (): number => readFileSync(called, 'utf8').length
  return {
    calls,
    hold(next) {
      const call = calls() + next
      writeFileSync(held, `${call}`)
      return { waits: () => calls() === call, release: () => rmSync(held) }
    },
  }
}

const script = `#!/bin/sh
case " $*" in
*' if='* | *' -d '*) ;;
*)
  printf . >>"$0.called"
  call=$(($(wc -c <"$0.called")))
  while [ "$(cat "$0.held" 2>/dev/null)" = "$call" ]; do sleep 0.1; done
  ;;
esac
[ ! -e "$0.kept" ] || exec "$0.kept" "$@"
PATH=\${PATH#*:}
exec "\${0##*/}" "$@"
`
