#!/bin/sh
# Defines a function that distinguishes a process from a later one that reuses its PID.
#
#   stamp PID   prints the boot ID and the start time of the process, or nothing if it is dead
#
# It does not fork if /proc is available. It overwrites $boot and $stat.

stamp() {
  if [ -r "/proc/$1/stat" ]; then
    read -r boot </proc/sys/kernel/random/boot_id
    read -r stat <"/proc/$1/stat"
    stat=${stat##*) }
    # shellcheck disable=SC2086 # The fields are split into words. They are numbers and one letter.
    set -- $stat
    [ "$1" = Z ] || echo "$boot:${20}"
  else
    ps -o lstart= -p "$1" | tr ' ' _
  fi
}
