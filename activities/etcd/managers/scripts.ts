import { noteStop } from '../host/last-ran-here.ts'
import { portState } from '../../host/inspect/ports.ts'

/**
 * Runs a stop command, waits until both ports are closed, and writes a note. Arguments: the three of `note_stop`, or ""
 * without a note; address, client port, peer port, then the command.
 */
export const stopScript = `${portState}${noteStop}
note=$1 text=$2 log=$3; shift 3
address=$1; client=$2; peer=$3; shift 3
"$@" || exit $?
waited=0
while [ "$(port_state "$address" "$client")" = open ] || [ "$(port_state "$address" "$peer")" = open ]; do
  [ "$waited" -lt 150 ] || { echo "30 s after the stop, a process still listens on port $client or $peer of $address" >&2; exit 90; }
  waited=$((waited + 1))
  sleep 0.2 2>/dev/null || sleep 1
done
[ -z "$note" ] || note_stop "$note" "$text" "$log"
`

/** Shell functions that run one of two commands. Arguments: number of words in the first command, both commands. */
const eachOfTwo = String.raw`
first() (
  n=$1; shift
  rest=$(($# - n))
  i=0
  while [ "$i" -lt "$n" ]; do word=$1; shift; set -- "$@" "$word"; i=$((i + 1)); done
  shift "$rest"
  "$@"
)
second() ( n=$1; shift; shift "$n"; "$@" )
`

/**
 * Runs a start command and, one second later, the status command. Fails if etcd has crashed by then.
 * Arguments: number of words in the start command, start command, status command.
 */
export const startScript = String.raw`${eachOfTwo}
first "$@" || exit $?
sleep 1
second "$@" >/dev/null 2>&1 || { echo "etcd did not run one second after the start (the status command ended with exit code $?)" >&2; exit 91; }
`

/** Returns a script and its arguments. It runs `command` and, if that succeeds, the command in its further arguments. */
export function inTurn(command: readonly string[]) {
  return {
    script: `${eachOfTwo}first "$@" </dev/null && second "$@"`,
    words: [String(command.length), ...command],
  }
}
