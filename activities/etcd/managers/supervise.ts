import type { SuperviseService } from '../../../dsl/inventory/inventory.ts'
import type { ServiceManager } from './service-manager.ts'

/**
 * Runs etcd under supervise of daemontools. The fence is a `down` file, which prevents a start at boot, and a `run`
 * script that is not executable, which also prevents a start by `svc -u`.
 * Source: daemontools, supervise(8), svc(8), svstat(8).
 */
export function supervise({ directory }: SuperviseService): ServiceManager {
  const run = (text: string, ...more: readonly string[]) => [
    'sh',
    '-c',
    `${common}${text}`,
    'supervise',
    directory,
    ...more,
  ]
  return {
    start: run(startScript),
    stop: run(stopScript),
    status: run(statusScript),
    enable: run(enableScript),
    disable: run(disableScript),
    fenced: run('if fenced; then exit 0; else exit 3; fi'),
  }
}

const common = String.raw`
PATH=$PATH:/usr/local/bin:/command
dir=$1
fail() { echo "$1" >&2; exit 91; }
# Prints the output of svstat without the directory: "up (pid 12) 3 seconds", "down 2 seconds, normally up".
state() { svstat "$dir" | sed 's/^[^:]*: //'; }
pid() { state | sed -n 's/^up (pid \([0-9]*\)).*/\1/p'; }
fenced() { [ ! -x "$dir/run" ]; }
down() {
  svc -d "$dir" || exit 1
  waited=0
  while :; do
    case $(state) in down*) return ;; esac
    [ "$waited" -lt 300 ] || fail "etcd did not stop within 60 s: $(state)"
    waited=$((waited + 1))
    sleep 0.2 2>/dev/null || sleep 1
  done
}
`

/** Checks twice within the first seconds, because an etcd that keeps crashing also counts as up then. */
const statusScript = String.raw`
now=$(state)
echo "$now"
case $now in
  'up (pid '*') 0 seconds'* | 'up (pid '*') 1 seconds'*)
    before=$(pid)
    sleep 2
    [ "$(pid)" = "$before" ] || exit 5 ;;
  up*) exit 0 ;;
  down*'want up'*) exit 5 ;;
  down*) exit 3 ;;
  # etcd cannot start here until svscan starts supervise.
  'supervise not running' | 'unable to open supervise/ok: file does not exist') exit 3 ;;
  *) echo "$now" >&2; exit 1 ;;
esac
`

const startScript = String.raw`
[ -e "$dir/run" ] || fail "there is no service directory $dir with a run script"
! fenced || fail "etcd is fenced on this host: $dir/run is not executable"
svok "$dir" || fail "supervise does not run in $dir: check that svscan runs"
svc -u "$dir" || exit 1
before=
steady=0
waited=0
while [ "$steady" -lt 6 ]; do
  [ "$waited" -lt 50 ] || fail "etcd does not run after the start: $(state)"
  sleep 0.2 2>/dev/null || sleep 1
  waited=$((waited + 1))
  now=$(pid)
  [ -n "$now" ] || continue
  [ -z "$before" ] || [ "$now" = "$before" ] || fail "etcd crashed after the start, and supervise keeps restarting it"
  before=$now
  steady=$((steady + 1))
done
exit 0
`

const stopScript = String.raw`
svok "$dir" || { [ -d "$dir" ] && exit 0; fail "there is no service directory $dir"; }
down
`

/** Tells supervise to stop first, because an earlier `svc -u` would start etcd as soon as `run` is executable again. */
const enableScript = String.raw`
! fenced || ! svok "$dir" || down
rm -f "$dir/down" && chmod u+x "$dir/run"
`

const disableScript = String.raw`
[ -e "$dir/run" ] || fail "there is no service directory $dir with a run script"
echo 'Fenced by Quorate: etcd must not be started here.' >"$dir/down" || exit 1
chmod a-x "$dir/run"
`
