#!/bin/sh
# Verifies a snapshot, and searches the raw database pages for its storage version and member names.
#
# Arguments:
#   bin        the directory of the etcd binaries
#   snapshot   the snapshot file
#   sha256     its SHA-256 if known, or ""
# Output: the lines of `verify_snapshot`, `data VERSION` if found, `member NAME` for at most 50 members, and the
# line of `read_auth`.
# Exit code: 85 if the snapshot is missing or corrupted.

. ../../access/database/snapshot-functions.sh
. ../../access/database/auth-function.sh

bin=$1 snapshot=$2 sha256=$3

told=$(
  # The pipe holds the line back until the verification has printed its own.
  read_auth "$snapshot" | { verify_snapshot "$snapshot" "$sha256" </dev/null && cat; }
) || exit
printf '%s\n' "$told"
case $told in
  *'"version":"3.'*) ;; # etcdutl 3.6 and later reports the storage version.
  *)
    LC_ALL=C grep -aF storageVersion "$snapshot" | LC_ALL=C grep -aoE 'storageVersion3\.[0-9]+\.[0-9]+' |
      sed 's/storageVersion/data /' | sort -u | tail -n 1 &
    ;;
esac
LC_ALL=C grep -aF '"peerURLs":' "$snapshot" | LC_ALL=C grep -aoE '"peerURLs":\[("[^"]{0,300}",?){1,9}\](,"isLearner":true)?,"name":"[^"]{1,200}"' |
  sed 's/.*"name":"\(.*\)"$/member \1/' | sort -u | head -n 50
wait
exit 0
