#!/bin/sh
# Shell function that closes the connection of `id`. Its path is relative, because that of a socket must be short.

hang_up() {
  [ ! -S "$id.link" ] || { ssh -F /dev/null -o ControlPath="$id.link" -O exit "$id" >/dev/null 2>&1; rm -f "$id.link"; }
}
