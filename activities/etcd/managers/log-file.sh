#!/bin/sh
# Prints the end of the first file that exists. Says so on stderr if none exists.
# Arguments: LINES, FILE…

lines=$1; shift

for file; do
  [ ! -f "$file" ] || { tail -n "$lines" "$file"; exit; }
done
echo "there is no file $file" >&2
