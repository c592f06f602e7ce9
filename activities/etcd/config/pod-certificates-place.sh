#!/bin/sh
# Unpacks the output of pod-certificates-sign.sh from stdin. Existing certificate and key pairs are not replaced.
# Arguments: DIRECTORY.

directory=$1

umask 077
mkdir -p "$directory" && new=$(mktemp -d "$directory/.new.XXXXXX") || exit 1
trap 'rm -rf "$new"' EXIT
trap 'exit 1' HUP INT TERM
base64 -d | tar -x -C "$new" || exit 1
[ -e "$directory/ca.crt" ] || mv "$new/ca.crt" "$directory/" || exit 1
for pair in server peer healthcheck-client; do
  [ -e "$directory/$pair.crt" ] && [ -e "$directory/$pair.key" ] || mv -f "$new/$pair.crt" "$new/$pair.key" "$directory/" || exit 1
done
