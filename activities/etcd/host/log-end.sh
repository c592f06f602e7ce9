#!/bin/sh
# Prints the name of the newest segment of a write-ahead log, and the number of its bytes that are not zero.
#
# Argument:
#   log   the directory of the log
# Exit code: 1 if it has no segment.

. ../../host/files/python-function.sh
. ./newest-segment-function.sh

log=$1

count_not_zero='
import sys
file, zeros = open(sys.argv[1], "rb"), bytes(65536)
print(sum(len(part) - part.count(0) for part in iter(lambda: file.read(65536), b"") if part != zeros))
'

newest_in "$log"
[ -n "$newest" ] || { echo "there is no segment in $log" >&2; exit 1; }
printf '%s ' "$(basename -- "$newest")"
in_python "$count_not_zero" "$newest" || LC_ALL=C tr -d '\000' <"$newest" | wc -c
