#!/bin/sh
# Prints the tail of the unit's journal.
# Arguments: UNIT, LINES, MINUTES or "", SINCE in seconds since the epoch or "", STAMPED or "".

unit=$1 lines=$2 minutes=$3 since=$4 output=cat
[ -z "$5" ] || output=short-iso

journalctl --unit "$unit" ${minutes:+"--since=-$minutes min"} ${since:+"--since=@$since"} --lines="$lines" --output="$output" --no-pager
