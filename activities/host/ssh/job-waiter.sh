#!/bin/sh
# Starts a job or attaches to it, waits for it to finish, and reports its status as frames.
#
# The ticker interrupts `wait` with a signal once per second so that this process can print progress.
# job-script.ts describes the job files.
#
# Arguments: JOBS KEY HOST ATTEMPT BYTES RUNNER RECORD ARGV…
#   JOBS           the directory that contains all jobs
#   KEY            the name of the job's directory
#   HOST           the name of the host in the inventory
#   ATTEMPT        the ID of the caller's attempt, or `-`
#   BYTES          the size of stdin; with a negative number the script only attaches
#   RUNNER         the source code of job-runner.sh
#   RECORD ARGV…   the remaining arguments for the runner
# Stdin: the command's input.
# Output: the frames that job-frames.ts reads.
# Exit codes: 0 all frames were printed; 91 the host cannot store a job; 92 stdin was incomplete; 93 the directory of
# the try could not be created, and stderr contains the reason.

. ./stamp-function.sh
. ./find-job-function.sh
jobs=$1 keydir=$1/$2 host=$3 attempt=$4 bytes=$5 runner=$6 apart=
shift 6
mask=$(umask)
export mask
umask 077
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
    # On a full disk the copy fails. It is then safe to read the file directly, because nothing truncates it.
    tail -c "$3" "$2" >"$view" 2>/dev/null || from=$2
    size=$(($(wc -c <"$from")))
    [ "$size" -le "$3" ] || size=$3
  fi
  echo "$1 $size"
  [ "$size" -eq 0 ] || tail -c "$size" "$from"
}
bound() {
  [ -f "$1" ] && [ $(($(wc -c <"$1"))) -gt 4194304 ] || return 0
  tail -c 1048576 "$1" >"$view" && true >"$1.cut" && cat "$view" >"$1"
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
  detach='nohup'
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
  [ -d "$dir" ] || { printf '%4096s' '' >"$view"; rm -f "$view"; echo "could not create $dir" >&2; exit 93; }
fi
round=0
while [ ! -e "$dir/code" ] && { alive || { [ ! -e "$dir/pid" ] && [ "$round" -lt 50 ]; }; }; do
  sleep 0.2 2>/dev/null || sleep 1
  round=$((round + 1))
  [ $((round % 5)) -ne 0 ] || progress
done
# Releases up to 0.3.0 did not flush the exit code, so a power failure may have emptied the file.
code=
[ ! -e "$dir/code" ] || read -r code _ <"$dir/code"
case $code in '' | *[!0-9]*) echo lost ;; *) echo "code $code" ;; esac
show out "$dir/out" 1048576
[ "$size" -lt 1048576 ] && [ ! -e "$dir/out.cut" ] || echo cut
show err "$dir/err" 1048576
[ ! -e "$view" ] || rm -f "$view"
echo end
