#!/bin/sh
# Prints the free space for the given directories, which may not exist yet.
#
# Arguments: PROGRAM, then pairs of WHERE and DIRECTORY
#   PROGRAM   the path of a program that must exist, or ""
#   WHERE     `in` for the directory itself, or `copy` for the location where its copies are stored
# Output: for each pair `WRITABLE TOTAL-KIB FREE-KIB MOUNT-POINT`, a tab, and the nearest existing directory.
# Exit code: 80 if PROGRAM is missing.

. ./disk-functions.sh
. ./place-functions.sh
program=$1
shift
[ -z "$program" ] || [ -x "$program" ] || exit 80
while [ $# -gt 0 ]; do
  where=$1 place=$2
  [ "$where" = in ] || place=$(home_of "$place")
  place=$(existing "$place")
  if [ -w "$place" ]; then writable=yes; else writable=no; fi
  printf '%s %s\t%s\n' "$writable" "$(disk_of "$place")" "$place"
  shift 2
done
