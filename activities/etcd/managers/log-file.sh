#!/bin/sh
# Prints the end of the first file that exists. Says so on stderr if none exists.
# Arguments: LINES, or `mark` to print a mark for the end of the file; the MARK to begin at, or ""; FILE…
#
# A mark has the size of the file, and a checksum of its first line that shows whether it was rotated since.

lines=$1 mark=$2; shift 2

for file; do
  [ -f "$file" ] || continue
  first=$(head -n 1 "$file" | cksum)
  if [ "$lines" = mark ]; then echo "$(($(wc -c <"$file"))) $first"
  elif [ "${mark#* }" = "$first" ]; then tail -c "+$((${mark%% *} + 1))" "$file" | tail -n "$lines"
  else tail -n "$lines" "$file"; fi
  exit
done
echo "there is no file $file" >&2
