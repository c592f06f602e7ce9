#!/bin/sh
# Writes blocks from stdin to a file on the destination. This is the only program that a transfer's key can run.
#
# Arguments: DIR TOKEN REQUEST
#   DIR       the transfer's working directory
#   TOKEN     the token of the pass that opened the connection
#   REQUEST   `hello`, or `put FILE BLOCK`. FILE is a line number in DIR/files. The request can start with `as TOKEN`,
#             because later passes reuse the connection.
# Exit codes: 77 a newer pass has started; 78 the request is invalid.

. ../ssh/stamp-function.sh
. ../files/even-functions.sh
dir=$1 token=$2 request=$3
umask 077
LC_ALL=C
export LC_ALL
set -f
# shellcheck disable=SC2086 # The request is split into words. `set -f` prevents globbing.
set -- $request
[ "$1" != as ] || [ $# -lt 3 ] || { token=$2; shift 2; }
mine() {
  read -r now _ <"$dir/token" && [ "$now" = "$token" ] && return
  echo "a newer pass of this copy has started" >&2
  exit 77
}
mine
case $1 in
hello) echo "ready $token"; exit ;;
put) ;;
*) echo "only put and hello are allowed" >&2; exit 78 ;;
esac
case $2:$3 in
*[!0-9:]* | :* | *:) echo "put takes two numbers" >&2; exit 78 ;;
esac
read -r root <"$dir/root"
path=$(sed -n "$2p" "$dir/files")
[ -n "$path" ] || { echo "unknown file number $2" >&2; exit 78; }
printf '%s %s\n' "$$" "$(stamp $$)" >"$dir/receiver.$$"
mine
write_evenly "$root/$path" "$3"
