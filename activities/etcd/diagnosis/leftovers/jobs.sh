#!/bin/sh
# Counts or removes the directories of finished jobs. job-script.ts describes them.
#
# Arguments: MODE JOBS SECONDS KEY…
#   MODE      `count` or `remove`
#   JOBS      the directory of all jobs
#   SECONDS   only include jobs last used at least this long ago
#   KEY       the key of an active run, whose jobs are excluded
# Output of `count`: the number of jobs, and their size in KiB.

. ../../../host/files/flush-function.sh
mode=$1 jobs=$2 seconds=$3
shift 3
[ -e "$jobs" ] || { echo 0 0; exit 0; }
cd "$jobs" || exit 1
of_open=$(printf '"key":"%s.\n' "$@")
ended() {
  find . -mindepth 1 -maxdepth 1 -type d -name '[A-Za-z0-9]*' ! -name '*[!A-Za-z0-9._@-]*' ! -mmin "-$(((seconds + 59) / 60))" | while read -r job; do
    { [ -f "$job/1/job.json" ] && read -r record <"$job/1/job.json"; } || continue
    for key in $of_open; do case $record in *"$key"*) continue 2 ;; esac; done
    for try in "$job"/[0-9]*; do [ -e "$try/code" ] || continue 2; done
    echo "$job"
  done
}
if [ "$mode" = remove ]; then ended | xargs rm -rf -- && flush .
else ended | xargs -r du -sk | awk '{ kib += $1 } END { printf "%d %.0f\n", NR, kib }'; fi
