#!/bin/sh
# Unpacks the output of pod-certificates-sign.sh from stdin. Existing certificate and key pairs are not replaced.
# Arguments: DIRECTORY.

. ../../../host/files/durable-functions.sh
directory=$1

umask 077
make_directory "$directory" && new=$(mktemp -d "$directory/.new.XXXXXX") || exit 1
trap 'remove_entry "$new"' EXIT
trap 'exit 1' HUP INT TERM
base64 -d | tar -x -C "$new" || exit 1
[ -s "$directory/ca.crt" ] || commit "$new/ca.crt" "$directory/ca.crt" || exit 1
for pair in server peer healthcheck-client; do
  [ ! -s "$directory/$pair.crt" ] || [ ! -s "$directory/$pair.key" ] || continue
  # With the old key removed first, an interruption cannot leave a pair that does not match.
  remove_entry "$directory/$pair.key" || exit 1
  for file in "$pair.crt" "$pair.key"; do commit "$new/$file" "$directory/$file" || exit 1; done
done
