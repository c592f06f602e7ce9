#!/bin/sh
# Shell function `give DIR OWNER`: changes the owner of a directory and its data. Needs `is_data`. OWNER may be "".

give() {
  [ -n "$2" ] && [ "$(id -u)" -eq 0 ] || return 0
  chown "$2" "$1/." || return 1
  for held in "$1"/* "$1"/.*; do ! is_data "$held" || chown -RH "$2" "$held" || return 1; done
}
