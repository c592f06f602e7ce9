#!/bin/sh
# Prints each peer port that responds to a short request, but not to one that fills a packet.
#
# Arguments: ADDRESS PORT, repeated.
# Output: `ADDRESS PORT` lines. Nothing if the host lacks bash or timeout.
#
# The request is a TLS record with an invalid handshake, followed by a line break. Both TLS and HTTP servers reject it,
# but only after it has arrived. Source: RFC 8446, section 5.1.

# Arguments: ADDRESS PORT, the length of the record in bytes, and the same as two escaped bytes.
ask() {
  # shellcheck disable=SC2016 # bash expands these variables.
  timeout 4 bash -c 'exec 3<>"/dev/tcp/$0/$1" || exit 1; printf "\x16\x03\x01$3%$2s\r\n\r\n" x >&3; read -r -n 1 <&3; exit 0' "$@" >/dev/null 2>&1
}
stalls() { ask "$1" "$2" 12288 '\x30\x00'; [ $? = 124 ]; }

while [ "$#" -gt 0 ]; do
  # The second large request rules out a member that was busy for a moment.
  { stalls "$1" "$2" && ask "$1" "$2" 16 '\x00\x10' && stalls "$1" "$2" && echo "$1 $2"; } &
  shift 2
done
wait
