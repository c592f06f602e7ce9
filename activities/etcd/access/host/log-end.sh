#!/bin/sh
# Prints the name of the newest write-ahead log segment and the number of non-zero bytes in it.
#
# Argument:
#   log   the WAL directory
# Exit code: 1 if the directory has no segment.

. ../../../host/files/python-function.sh
. ./newest-segment-function.sh

log=$1

count_not_zero='
import sys
file, zeros = open(sys.argv[1], "rb"), bytes(65536)
print(sum(len(part) - part.count(0) for part in iter(lambda: file.read(65536), b"") if part != zeros))
'

newest_in "$log"
[ -n "$newest" ] || { echo "no WAL segment found in $log" >&2; exit 1; }
printf '%s ' "$(basename -- "$newest")"
in_python "$count_not_zero" "$newest" || LC_ALL=C tr -d '\000' <"$newest" | wc -c
