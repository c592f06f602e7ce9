#!/bin/sh
# `stamp PID` prints the boot ID and the start time of a process, or nothing if it is dead. Needs no fork with /proc.

stamp() {
  if [ -r "/proc/$1/stat" ]; then
    read -r boot </proc/sys/kernel/random/boot_id
    read -r stat <"/proc/$1/stat"
    stat=${stat##*) }
    set -- $stat
    [ "$1" = Z ] || echo "$boot:${20}"
  else
    ps -o lstart= -p "$1" | tr ' ' _
  fi
}
