#!/bin/sh
# socat and nc do not say when they have connected, so they connect once before.

LC_ALL=C; export LC_ALL; unset BASH_ENV
has() { command -v "$1" >/dev/null 2>&1; }
if has perl && perl -e 'use Socket "getaddrinfo"' 2>/dev/null; then exec perl -e "$3" -- "$1" "$2"; fi
if has python3 && python3 -I -S -c 'import select, socket' 2>/dev/null; then exec python3 -I -S -c "$4" "$1" "$2"; fi
if has bash; then exec bash --norc -c "$5" quorate-relay "$1" "$2"; fi
if has socat; then
  case $1 in *:*) to="TCP6:[$1]:$2" ;; *) to="TCP:$1:$2" ;; esac
  socat -u /dev/null "$to" || { echo failed; exit; }
  echo open; exec socat -t 0 - "$to,nodelay"
fi
for nc in ncat nc; do
  has "$nc" || continue
  "$nc" -v -z "$1" "$2" >&2 || { echo failed; exit; }
  echo open; exec "$nc" "$1" "$2"
done
echo none
