#!/bin/sh
# Defines functions that inspect the entries of a data directory. They use only shell builtins.
#
#   is_data ENTRY          succeeds if the entry exists and is neither `lost+found` nor Quorate's own
#   holds_data DIR         succeeds if any entry is data, or DIR cannot be listed; overwrites $held
#   find_kept DIR SUFFIX   sets $kept_dir to the existing copy with that suffix; fails if there is none

is_data() {
  case ${1##*/} in . | .. | lost+found | .quorate*) return 1 ;; esac
  [ -e "$1" ] || [ -L "$1" ]
}
holds_data() {
  [ ! -d "$1" ] || { [ -r "$1" ] && [ -x "$1" ]; } || return 0
  for held in "$1"/* "$1"/.*; do ! is_data "$held" || return 0; done
  return 1
}
find_kept() {
  for kept_dir in "$1/$2" "$1$2"; do [ ! -d "$kept_dir" ] || return 0; done
  kept_dir=
  return 1
}
