#!/bin/sh
# Defines what the scripts of a lab host share. They run as a normal user, and find their host from their own path.
#
#   $environment       the file with etcd's settings
#   $marker            the file that exists while etcd is disabled
#   $pid_file, $log    the files with etcd's process number and its output
#   $program           the path of etcd
#
#   nap                sleeps for a moment
#   command_line PID   prints the command line; nothing for a process that has ended, "?" while it executes another program
#   running            prints the process number of this host's etcd; fails if it does not run
#   take_lock          waits until no other script works; replaces the lock of a script that was killed
# shellcheck disable=SC2034 # The scripts that include this file read the variables.

set -u
host=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd -P) || exit 1
environment=$host/etc/etcd.env
marker=$host/etc/etcd.disabled
pid_file=$host/var/run/etcd.pid
lock=$host/var/run/etcd.lock
log=$host/var/log/etcd.log
program=$host/bin/etcd

nap() { sleep 0.1 2>/dev/null || sleep 1; }

command_line() {
  kill -0 "$1" 2>/dev/null || return 0
  if [ -d /proc/self ]; then
    case $(cat "/proc/$1/stat" 2>/dev/null) in *') Z '* | '') return 0 ;; esac
    words=$(tr '\0' ' ' 2>/dev/null <"/proc/$1/cmdline")
  else
    case $(ps -o stat= -p "$1") in Z* | '') return 0 ;; esac
    words=$(ps -o args= -p "$1")
  fi
  [ -n "$words" ] || words='?'
  echo "$words"
}

# The number in the file may belong to another program.
running() {
  pid=$(cat "$pid_file" 2>/dev/null) && [ -n "$pid" ] || return 1
  case $(command_line "$pid") in
    "$program" | "$program "*) echo "$pid" ;;
    *) return 1 ;;
  esac
}

take_lock() {
  waited=0
  until mkdir "$lock" 2>/dev/null; do
    holder=$(cat "$lock/pid" 2>/dev/null)
    if [ -n "$holder" ] && ! kill -0 "$holder" 2>/dev/null; then rm -rf "$lock"; continue; fi
    if [ -z "$holder" ] && [ "$waited" -ge 20 ]; then rm -rf "$lock"; continue; fi
    if [ "$waited" -ge 600 ]; then
      echo "another script (process $holder) has held the lock for a minute" >&2
      exit 1
    fi
    waited=$((waited + 1))
    nap
  done
  trap 'rm -rf "$lock"' EXIT
  trap 'exit 1' HUP INT TERM
  echo "$$" >"$lock/pid"
}
