#!/bin/sh
# Defines what the scripts of discovery share. These scripts only read.
#
# Their output has parts: a line with \001 and the name of the part, then its text. host-look.ts reads it.
#
#   part NAME…       begins a part
#   file KIND PATH   prints a file as the part `KIND PATH`, or `unread PATH` if it exists and cannot be read
#   $usual_places    the usual directories of etcd's programs; by default, only root can write to them
# shellcheck disable=SC2034 # The scripts that include this file read the variable.

usual_places='/opt/etcd/current /opt/etcd/bin /opt/etcd /usr/local/bin /usr/bin /opt/bin'
part() { printf '\n\001%s\n' "$*"; }
file() {
  if [ -f "$2" ] && [ -r "$2" ]; then part "$1 $2"; head -c 262144 -- "$2"
  elif [ -e "$2" ] && [ ! -d "$2" ]; then part "unread $2"; fi
}
