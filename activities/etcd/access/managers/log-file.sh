#!/bin/sh
# Prints the tail of the first file that exists. If none exists, prints a message to stderr.
# Arguments: LINES, or `mark` to print a mark for the end of the file; the MARK to start from, or ""; FILE…
#
# A mark consists of the file size and a checksum of the first line, which detects log rotation.

lines=$1 mark=$2; shift 2

for file; do
  [ -f "$file" ] || continue
  first=$(head -n 1 "$file" | cksum)
  if [ "$lines" = mark ]; then echo "$(($(wc -c <"$file"))) $first"
  elif [ "${mark#* }" = "$first" ]; then tail -c "+$((${mark%% *} + 1))" "$file" | tail -n "$lines"
  else tail -n "$lines" "$file"; fi
  exit
done
echo "file $file not found" >&2
