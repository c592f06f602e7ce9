#!/bin/sh
# Defines functions for undo copies, in which a run saves a file before it changes the file.
#
#   keep_copy PATH KEPT     saves PATH as KEPT with its checksum in KEPT.sum, or creates KEPT.none if there is no such
#                           file. Does nothing if the run has already done so
#   has_copy KEPT           succeeds if `keep_copy` has finished
#   check_copy KEPT PATH    exits the script with code 1 if KEPT is empty or incomplete
#   forget_copy KEPT        removes the copy
#
# Releases up to 0.3.0 neither flushed a copy nor wrote a checksum. After a power failure, their copy of a text file
# can be empty, end at a block boundary or contain zeros.

. ./durable-functions.sh

has_copy() { [ -e "$1" ] || [ -e "$1.none" ]; }
keep_copy() {
  if has_copy "$2"; then flush_entry "$2" "$2.none"
  elif [ ! -e "$1" ]; then make_marker "$2.none"
  else cp -p -- "$1" "$2.half" && cksum <"$2.half" >"$2.sum" && flush_entry "$2.sum" && commit "$2.half" "$2"; fi
}
is_whole() {
  if [ -s "$1.sum" ]; then [ "$(cksum <"$1")" = "$(cat "$1.sum")" ]; return; fi
  set -- "$1" $(($(wc -c <"$1")))
  [ "$2" -gt 0 ] && [ $(($(LC_ALL=C tr -d '\000' <"$1" | wc -c))) -eq "$2" ] &&
    { [ $(($2 % 4096)) -ne 0 ] || [ -z "$(tail -c 1 "$1")" ]; }
}
damaged_copy() {
  echo "The undo copy $1 is empty or incomplete, as after a power failure, so $2 was not changed. Restore $2 from another source, delete the undo copy, then retry." >&2
  exit 1
}
check_copy() { is_whole "$1" || damaged_copy "$1" "$2"; }
forget_copy() { remove_entry "$1" "$1.none" && remove_entry "$1.sum"; }
