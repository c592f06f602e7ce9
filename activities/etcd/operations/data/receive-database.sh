#!/bin/sh
# Extracts the database from a snapshot and writes it to a file.
#
# Arguments:
#   file   the file to write
#   kept   a file for the whole snapshot, or ""
# Stdin: the snapshot.
# Exit codes: 85 if the snapshot is incomplete, 1 if the file cannot be written.

. ./cut-digest-function.sh

file=$1 kept=$2

umask 077
trap 'rm -f "$file"' HUP INT TERM
(write_evenly "$file") || { rm -f "$file"; exit 1; }
cut_digest "$file" "$kept"
