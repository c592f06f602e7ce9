#!/bin/sh
# Prints the end of the unit's journal.
# Arguments: UNIT, LINES, MINUTES or "".

unit=$1 lines=$2 minutes=$3

journalctl --unit "$unit" ${minutes:+"--since=-$minutes min"} --lines="$lines" --output=cat --no-pager
