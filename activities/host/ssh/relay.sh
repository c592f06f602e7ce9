#!/bin/sh
# Connects stdin and stdout to a TCP port, using the first suitable program on the host.
#
# socat and nc do not report when they have connected, so a test connection is made first.
#
# Arguments: ADDRESS PORT PERL PYTHON BASH
#   PERL PYTHON BASH   the source code of the relay in each language
# Output: `open` and then the data, or `failed`, or `none` if the host has no suitable program.

address=$1 port=$2 perl=$3 python=$4 bash=$5
LC_ALL=C; export LC_ALL; unset BASH_ENV
has() { command -v "$1" >/dev/null 2>&1; }
if has perl && perl -e 'use Socket "getaddrinfo"' 2>/dev/null; then exec perl -e "$perl" -- "$address" "$port"; fi
if has python3 && python3 -I -S -c 'import select, socket' 2>/dev/null; then exec python3 -I -S -c "$python" "$address" "$port"; fi
if has bash; then exec bash --norc -c "$bash" quorate-relay "$address" "$port"; fi
if has socat; then
  case $address in *:*) to="TCP6:[$address]:$port" ;; *) to="TCP:$address:$port" ;; esac
  socat -u /dev/null "$to" || { echo failed; exit; }
  echo open; exec socat -t 0 - "$to,nodelay"
fi
for nc in ncat nc; do
  has "$nc" || continue
  "$nc" -v -z "$address" "$port" >&2 || { echo failed; exit; }
  echo open
  # shellcheck disable=SC2093 # The first program that exists replaces the script.
  exec "$nc" "$address" "$port"
done
echo none
