#!/bin/sh
# Defines a function that closes a transfer's SSH connection.
#
#   hang_up ID   closes the connection whose control socket is ID.link in the current directory
#
# The socket path is relative because of the length limit on Unix socket paths.

hang_up() {
  [ ! -S "$1.link" ] || { ssh -F /dev/null -o ControlPath="$1.link" -O exit "$1" >/dev/null 2>&1; rm -f "$1.link"; }
}
