#!/bin/sh
# Writes the database of a snapshot to a file.
#
# Argument:
#   file   the file to write
# Stdin: the snapshot.
# Exit codes: 85 if the snapshot is incomplete, 1 if the file cannot be written.

. ./cut-digest-function.sh

file=$1

umask 077
trap 'rm -f "$file"' HUP INT TERM
cat >"$file" || { rm -f "$file"; exit 1; }
cut_digest "$file"
