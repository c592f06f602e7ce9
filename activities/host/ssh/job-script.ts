import { leaveLogin } from './login-end.ts'

/**
 * The shell part of remote jobs, in POSIX sh with tools that Linux, busybox and macOS share.
 *
 * Files on the host, with modes 0700 and 0600:
 *   WORKDIR/jobs/KEY/host       a link to `@NAME`, the host that came first; another host of the inventory on the same
 *                               machine uses WORKDIR/jobs/KEY@NAME/
 *   WORKDIR/jobs/KEY/started    one line per start, only appended: `N TIME PID`
 *   WORKDIR/jobs/KEY/N/         the directory of try N; the process that creates it runs the command
 *     job.json                  the request
 *     pid                       `PID STAMP` of the runner; the stamp detects a reused PID
 *     stdin, out, err           the streams; the waiter truncates long outputs
 *     code                      `CODE CLAIMED ENDED` (times in seconds since 1970), renamed into place at the end; its
 *                               disk space is reserved at the start, because the command may fill the disk
 *     reported                  the failure was reported to the caller: the next call starts try N+1
 */

/**
 * `stamp PID` prints the boot ID and the start time of a process, or nothing if it is dead. Needs no fork with /proc.
 */
export const stampFunction = `
stamp() {
  if [ -r "/proc/$1/stat" ]; then
    read -r boot </proc/sys/kernel/random/boot_id
    read -r stat <"/proc/$1/stat"
    stat=\${stat##*) }
    set -- $stat
    [ "$1" = Z ] || echo "$boot:\${20}"
  else
    ps -o lstart= -p "$1" | tr ' ' _
  fi
}`

/** `find_job KEYDIR NAME` sets `keydir` to the directory of the job for the host with that name. */
export const findJobFunction = `
find_job() {
  keydir=$1 apart=
  [ ! -L "$1/host" ] || [ "$(readlink "$1/host")" = "@$2" ] || keydir=$1@$2 apart=' apart'
}`

/**
 * Creates the directory of try N, runs the command in a session of its own, and stores its exit code. Arguments: KEYDIR
 * N STDIN RECORD ARGV…
 */
const runner = `
umask 077
${stampFunction}
${leaveLogin}
keydir=$1 n=$2 stdin=$3 record=$4
shift 4
leave_login "$1"
dir=$keydir/$n
mkdir "$dir" 2>/dev/null || { [ -z "$stdin" ] || rm -f "$stdin"; exit 0; }
now=$(date -u '+%s %Y-%m-%dT%H:%M:%SZ')
input=/dev/null
[ -z "$stdin" ] || input=$dir/stdin
printf '%s %s\\n' "$$" "$(stamp $$)" >"$dir/pid.new" &&
  mv "$dir/pid.new" "$dir/pid" &&
  printf '%s\\n' "$record" >"$dir/job.json" &&
  { [ -z "$stdin" ] || mv "$stdin" "$input"; } &&
  : >"$dir/out" && : >"$dir/err" &&
  echo >"$dir/code.new" &&
  printf '%s %s %s\\n' "$n" "\${now#* }" "$$" >>"$keydir/started" ||
  { rm -rf "$dir" "$stdin"; exit 1; }
umask "$mask"
unset mask
( "$@" ) <"$input" >>"$dir/out" 2>>"$dir/err"
code=$?
umask 077
[ -z "$stdin" ] || rm -f "$input"
printf '%s %s %s\\n' "$code" "\${now%% *}" "$(date +%s)" 1<>"$dir/code.new" && mv "$dir/code.new" "$dir/code"`

/**
 * Starts a job or attaches to it, waits for its end, and prints frames about it (see `job-frames.ts`).
 * Arguments: JOBS KEY HOST ATTEMPT STDINBYTES RUNNER RECORD ARGV…; with a negative STDINBYTES it only attaches.
 * Exit codes: 0 all frames printed; 91 the host cannot store a job; 92 stdin was incomplete; 93 the directory of the
 * try could not be created, and stderr contains the reason.
 * The ticker interrupts `wait` once a second by a signal, so that this process itself can print the progress.
 */
const waiter = `
mask=$(umask)
export mask
umask 077
${stampFunction}
${findJobFunction}
jobs=$1 keydir=$1/$2 host=$3 attempt=$4 bytes=$5 runner=$6 apart=
shift 6
keep() { if [ -d "$keydir" ]; then touch "$keydir" 2>/dev/null; else mkdir -p "$keydir" || exit 91; fi; }
if [ "$bytes" -ge 0 ]; then
  keep
  ln -s "@$host" "$keydir/host" 2>/dev/null || find_job "$keydir" "$host"
  [ -z "$apart" ] || keep
else
  find_job "$keydir" "$host"
fi
n=1
while [ -e "$keydir/$n/reported" ]; do
  [ "$attempt" != - ] && read -r by <"$keydir/$n/reported" && [ "$by" = "$attempt" ] && break
  n=$((n + 1))
done
dir=$keydir/$n
view=$keydir/.view.$$
last=0
show() {
  size=0 from=$view
  if [ -s "$2" ]; then
    # On a full disk the copy fails. Then the file is read directly, because nothing truncates it.
    tail -c "$3" "$2" >"$view" 2>/dev/null || from=$2
    size=$(($(wc -c <"$from")))
    [ "$size" -le "$3" ] || size=$3
  fi
  echo "$1 $size"
  [ "$size" -eq 0 ] || tail -c "$size" "$from"
}
bound() {
  [ -f "$1" ] && [ $(($(wc -c <"$1"))) -gt 4194304 ] || return 0
  tail -c 1048576 "$1" >"$view" && cat "$view" >"$1"
}
progress() {
  [ -f "$dir/out" ] || return 0
  now=$(($(wc -c <"$dir/out")))
  [ "$now" -eq "$last" ] || show out "$dir/out" 65536
  last=$now
  bound "$dir/out"
  bound "$dir/err"
}
alive() {
  [ -e "$dir/pid" ] || return 1
  read -r pid mark <"$dir/pid"
  kill -0 "$pid" 2>/dev/null && [ "$(stamp "$pid")" = "$mark" ]
}
if [ -d "$dir" ]; then
  echo "attached $n$apart"
elif [ "$bytes" -lt 0 ]; then
  echo none
  exit 0
else
  stdin=
  if [ "$bytes" -gt 0 ]; then
    stdin=$keydir/.stdin.$$
    cat >"$stdin" || { rm -f "$stdin"; exit 91; }
    [ $(($(wc -c <"$stdin"))) -eq "$bytes" ] || { rm -f "$stdin"; exit 92; }
  fi
  detach=nohup
  command -v setsid >/dev/null 2>&1 && detach=setsid
  trap : USR1
  $detach sh -c "$runner" quorate-job "$keydir" "$n" "$stdin" "$@" </dev/null >/dev/null 2>&1 &
  child=$!
  echo "attached $n$apart"
  find "$jobs" -mindepth 1 -maxdepth 1 -type d -mtime +30 -exec rm -rf {} + </dev/null >/dev/null 2>&1 &
  {
    trap 'kill "$nap" 2>/dev/null; exit' TERM
    while :; do
      sleep 1 &
      nap=$!
      wait "$nap"
      kill -USR1 $$ || exit
    done
  } </dev/null >/dev/null 2>&1 &
  ticker=$!
  while kill -0 "$child" 2>/dev/null; do
    wait "$child"
    ! kill -0 "$child" 2>/dev/null || progress
  done
  kill "$ticker" 2>/dev/null
  [ -d "$dir" ] || { printf '%4096s' '' >"$view"; rm -f "$view"; echo "$dir was not made" >&2; exit 93; }
fi
round=0
while [ ! -e "$dir/code" ] && { alive || { [ ! -e "$dir/pid" ] && [ "$round" -lt 50 ]; }; }; do
  sleep 0.2 2>/dev/null || sleep 1
  round=$((round + 1))
  [ $((round % 5)) -ne 0 ] || progress
done
if [ -e "$dir/code" ]; then
  read -r code _ <"$dir/code"
  echo "code $code"
else
  echo lost
fi
show out "$dir/out" 1048576
show err "$dir/err" 1048576
[ ! -e "$view" ] || rm -f "$view"
echo end`

/** Returns the argv that starts a job or attaches to it. `attempt` is `-` if the caller has none. */
export function waitForJob(job: {
  readonly jobs: string
  readonly key: string
  readonly host: string
  readonly attempt: string
  readonly stdinBytes: number
  readonly record: string
  readonly argv: readonly string[]
}): readonly string[] {
  const { jobs, key, host, attempt, stdinBytes, record, argv } = job
  return [
    'sh',
    '-c',
    waiter,
    'quorate-wait',
    jobs,
    key,
    host,
    attempt,
    `${stdinBytes}`,
    runner,
    record,
    ...argv,
  ]
}

/** Returns the argv that marks the failure of a try as reported. On a full disk the mark is an empty file. */
export const markReported = (dir: string, attempt: string): readonly string[] => [
  'sh',
  '-c',
  'umask 077; printf "%s\\n" "$2" >"$1/reported.$$"; mv "$1/reported.$$" "$1/reported"',
  'quorate-reported',
  dir,
  attempt,
]
