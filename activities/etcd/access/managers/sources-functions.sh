#!/bin/sh
# Common preamble of every `sources.sh`: reads the arguments, reports the fence and defines helpers. The output is
# divided into parts, which service/start-sources.ts parses.
# Arguments: SERVICE (left in `$1`), DATA-DIRECTORY, CONFIG-FILE, PROGRAM or "", and the `fenced` command. A damaged
# fence counts, because Quorate does not start etcd past it.
#
#   part KIND WHERE         starts a part; its content follows
#   is_script FILE          true if the file starts with `#!`
#   report_start PROGRAM    prints the start program if it is a script, or reports that it is not executable
#   report_process          reports the running etcd and sets `process`; succeeds if its binary is on the host
#   report_other_version    reports the version of the process if it is not running `program`
#   report_program          reports the version of `program`
#   report_etcd             calls the three functions above; assumes that the next start uses the running binary
#
# Scripts are never run with `--version`, because a wrapper may ignore its arguments.

. ../../config/files/etcd-process.sh
part() { printf '\n\036%s %s\n' "$1" "$2"; }
data=$2 config=$3 program=$4
(shift 4; "$@") >/dev/null 2>&1
case $? in 0 | 4) part fenced '' ;; esac
is_script() { [ "$(dd if="$1" bs=2 count=1 2>/dev/null | tr -d '\000')" = '#!' ]; }
report_start() {
  case $1 in /*) ;; *) return 0 ;; esac
  [ -x "$1" ] || part unrunnable "$1"
  if is_script "$1"; then part script "$1"; cat "$1"; fi
}
report_process() {
  find_etcd "$data" || return 1
  part process "${process##*/}"; print_settings
  part user "$(awk '$1 == "Uid:" { u = $3 } $1 == "Gid:" { g = $3 }
    $1 == "Groups:" { for (i = 2; i <= NF; i++) all = all "," $i }
    END { print "--reuid=" u, "--regid=" g, "--groups=" g all }' "$process/status")"
  # shellcheck disable=SC3013 # dash, bash and BusyBox have -nt.
  [ ! "$config" -nt "$process" ] || part older ''
  # shellcheck disable=SC3013 # dash, bash and BusyBox have -ef.
  [ -n "$program" ] && [ "$process/root" -ef / ] && return 0
  part container ''; program=
  return 1
}
report_other_version() {
  # shellcheck disable=SC3013 # dash, bash and BusyBox have -ef.
  [ "$process/exe" -ef "$program" ] || { part version ''; "$process/exe" --version 2>/dev/null </dev/null; }
}
report_program() {
  if [ -x "$program" ] && ! is_script "$program"; then part program "$program"; "$program" --version 2>/dev/null </dev/null; fi
}
report_etcd() {
  if report_process; then
    called=$(tr '\0' '\n' <"$process/cmdline" | head -n 1)
    case $called in
      /* | *//*)
        if [ -x "$called" ]; then program=$called
        elif [ "$called" = "$program" ] || [ ! -x "$program" ]; then part unrunnable "$called"; fi ;;
    esac
    report_other_version
  fi
  report_program
}
