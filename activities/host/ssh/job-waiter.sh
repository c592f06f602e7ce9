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
# the try could not be created, and stderr contains the reason; 94 like 0, but the job ran in the caller's process
# group, because the host has no setsid.

. ./stamp-function.sh
. ./find-job-function.sh
jobs=$1 keydir=$1/$2 host=$3 attempt=$4 bytes=$5 runner=$6 apart='' detach=''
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
mib=1048576 next_out=0 next_err=0 process=
identify() {
  [ -z "$process" ] && [ -s "$dir/pid" ] || return 0
  read -r process <"$dir/pid"
  echo "process $process"
}
# Sets $base and $end to the positions in the stream $1 at which its file starts and ends.
measure() {
  base=0
  [ ! -s "$dir/$1.cut" ] || read -r base <"$dir/$1.cut"
  # The wc of BusyBox reads the whole file.
  if [ -e "$dir/$1.hole" ] && end=$(stat -c %s "$dir/$1" 2>/dev/null); then :; else end=$(wc -c <"$dir/$1"); fi
  end=$((base + end))
}
# Copies $3 bytes of the stream $1, from the position $2. On a full disk the copy fails.
copy() { tail -c "+$(($2 - base + 1))" "$dir/$1" 2>/dev/null | head -c "$3" 2>/dev/null >"$view"; }
# Prints the stream $1 from the position $2 and sets $next. After the first MiB, it prints only the newest 64 KiB.
follow() {
  measure "$1"
  next=$(($2 < base ? base : $2))
  [ "$next" -lt "$mib" ] || next=$((end - next > 65536 ? end - 65536 : next))
  size=$((next < mib && end > mib ? mib - next : end - next))
  [ "$size" -gt 0 ] && copy "$1" "$next" "$size" || return 0
  # Another waiter may have made a hole there meanwhile.
  hole=0
  [ ! -s "$dir/$1.hole" ] || read -r hole <"$dir/$1.hole"
  [ "$next" -lt "$mib" ] || [ "$next" -ge "${hole:-0}" ] || return 0
  size=$(($(wc -c <"$view")))
  echo "$1 $size $next"
  cat "$view"
  next=$((next + size))
}
# Frees the middle of the stream $1. A hole moves no byte, whereas truncation loses whatever the job writes meanwhile.
# Source: fallocate(1) of util-linux. BusyBox, macOS and some file systems cannot make holes.
punch() {
  [ "$base" -eq 0 ] || return 1
  { echo $((end - 2 * mib)) >"$dir/$1.hole"; } 2>/dev/null
  fallocate -p -o "$mib" -l $((end - 3 * mib)) "$dir/$1" >/dev/null 2>&1
}
# Limits the stream $1 of a running job. Without holes, it is emptied only once it is larger than the free space. The
# extra byte in the position makes that a gap for every reader.
bound() {
  [ $((end - base)) -gt $((4 * mib)) ] && ! punch "$1" || return 0
  free=$(df -Pk "$dir" 2>/dev/null | awk 'NR == 2 { print $4 }')
  [ "$free" -lt $(((end - base) / 1024)) ] 2>/dev/null || return 0
  : >"$dir/$1"
  echo $((end + 1)) >"$dir/$1.cut"
}
# Limits the stream $1 of a job that has ended. $view has its last MiB.
shorten() {
  [ $((end - base)) -gt $((4 * mib)) ] && ! punch "$1" && [ "$from" = "$view" ] || return 0
  echo $((end - mib)) >"$dir/$1.cut" && mv "$view" "$dir/$1"
}
progress() {
  [ -f "$dir/out" ] && [ -f "$dir/err" ] || return 0
  identify
  follow out "$next_out"
  next_out=$next
  bound out
  follow err "$next_err"
  next_err=$next
  bound err
}
copy_end() {
  size=0 from=$view
  [ -s "$dir/$1" ] || return 0
  # On a full disk the copy fails. It is then safe to read the file directly, because nothing truncates it.
  tail -c "$mib" "$dir/$1" >"$view" 2>/dev/null || from=$dir/$1
  size=$(($(wc -c <"$from")))
  [ "$size" -le "$mib" ] || size=$mib
}
# Prints the last MiB of the stream $1. Of a longer one, it first prints what follows the position $2.
show_end() {
  [ -s "$dir/$1" ] || [ ! -e "$dir/$1.cut" ] || printf '\n[the end was dropped: the disk was nearly full]\n' >>"$dir/$1"
  copy_end "$1"
  base=0 end=$size
  if [ "$size" -eq "$mib" ] || [ -e "$dir/$1.cut" ]; then
    [ "$2" -ge "$mib" ] || follow "$1" "$2"
    copy_end "$1"
    measure "$1"
  fi
  echo "$1 $size $((end - size)) last"
  [ "$size" -eq 0 ] || tail -c "$size" "$from"
  shorten "$1"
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
identify
show_end out "$next_out"
[ "$size" -lt "$mib" ] && [ ! -e "$dir/out.cut" ] || echo cut
show_end err "$next_err"
[ ! -e "$view" ] || rm -f "$view"
echo end
[ "$detach" != nohup ] || exit 94
