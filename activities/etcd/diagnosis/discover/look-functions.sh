#!/bin/sh
# Shared definitions for the discovery scripts, all of which are read-only.
#
# Their output consists of sections: a line with \001 and the section name, then the body. host-look.ts parses it.
#
#   part NAME…       starts a section
#   file KIND PATH   prints a file as section `KIND PATH`, or `unread PATH` if it is unreadable or over 4 MiB
#   $usual_places    the usual directories of the etcd binaries; by default, only root can write to them
# shellcheck disable=SC2034 # The scripts that include this file read the variable.

usual_places='/opt/etcd/current /opt/etcd/bin /opt/etcd /usr/local/bin /usr/bin /opt/bin'
part() { printf '\n\001%s\n' "$*"; }
file() {
  if [ -f "$2" ] && [ -r "$2" ] && [ $(($(wc -c <"$2"))) -le 4194304 ]; then part "$1 $2"; cat -- "$2"
  elif [ -e "$2" ] && [ ! -d "$2" ]; then part "unread $2"; fi
}
