#!/bin/sh
# Defines a function that closes the connection of a transfer.
#
#   hang_up ID   closes the connection with the socket ID.link in the current directory
#
# The path of the socket is relative, because it must be short.

hang_up() {
  [ ! -S "$1.link" ] || { ssh -F /dev/null -o ControlPath="$1.link" -O exit "$1" >/dev/null 2>&1; rm -f "$1.link"; }
}
