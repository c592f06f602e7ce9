#!/bin/sh
# A function that changes the owner of a data directory.
#
#   give DIR OWNER   chowns the directory and its data to USER:GROUP; does nothing if OWNER is "" or the script is
#                    not running as root

. ../../../host/inspect/entry-functions.sh

give() {
  [ -n "$2" ] && [ "$(id -u)" -eq 0 ] || return 0
  chown "$2" "$1/." || return 1
  for held in "$1"/* "$1"/.*; do ! is_data "$held" || chown -RH "$2" "$held" || return 1; done
}
