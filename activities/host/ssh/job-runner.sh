#!/bin/sh
# Creates the directory for one try of a job, runs the job's command, and stores its exit code.
#
# Only the process that creates the directory runs the command. The directory is on disk before the command starts, so
# a power failure cannot make it run twice. job-script.ts describes the job files.
#
# Arguments: KEYDIR N STDIN RECORD ARGV…
#   KEYDIR   the job's directory
#   N        the try number
#   STDIN    a file with the command's input, or ""
#   RECORD   the contents of job.json
#   ARGV     the command
# Environment: $mask is the umask for the command. job-waiter.sh exports it.

. ./stamp-function.sh
. ./leave-login.sh
. ../files/flush-function.sh
keydir=$1 n=$2 stdin=$3 record=$4
shift 4
umask 077
leave_login "$1"
dir=$keydir/$n
mkdir "$dir" 2>/dev/null || { [ -z "$stdin" ] || rm -f "$stdin"; exit 0; }
now=$(date -u '+%s %Y-%m-%dT%H:%M:%SZ')
input=/dev/null
[ -z "$stdin" ] || input=$dir/stdin
# shellcheck disable=SC2015 # The directory is removed if any of these steps fails.
printf '%s %s\n' "$$" "$(stamp $$)" >"$dir/pid.new" &&
  mv "$dir/pid.new" "$dir/pid" &&
  printf '%s\n' "$record" >"$dir/job.json" &&
  { [ -z "$stdin" ] || mv "$stdin" "$input"; } &&
  : >"$dir/out" && : >"$dir/err" &&
  echo >"$dir/code.new" &&
  printf '%s %s %s\n' "$n" "${now#* }" "$$" >>"$keydir/started" &&
  flush "$dir/job.json" "$dir/pid" "$keydir/started" "$dir" "$keydir" "${keydir%/*}" "${keydir%/*/*}" ||
  { rm -rf "$dir" "$stdin"; exit 1; }
# shellcheck disable=SC2154 # It comes from the environment.
umask "$mask"
unset mask
( "$@" ) <"$input" >>"$dir/out" 2>>"$dir/err"
code=$?
umask 077
[ -z "$stdin" ] || rm -f "$input"
printf '%s %s %s\n' "$code" "${now%% *}" "$(date +%s)" 1<>"$dir/code.new" &&
  flush "$dir/out" "$dir/err" "$dir/code.new" && mv "$dir/code.new" "$dir/code" && flush "$dir"
