#!/bin/sh
# Shared definitions for the lab host scripts, which run as a regular user and locate their host from their own path.
#
#   $environment       etcd's configuration file
#   $marker            a file that exists while etcd is disabled
#   $pid_file, $log    etcd's PID file and log file
#   $program           the path of the etcd binary
#
#   nap                sleeps briefly
#   command_line PID   prints the command line; nothing if the process has exited, "?" during an exec
#   running            prints the PID of this host's etcd; fails if it is not running
#   take_lock          waits until no other script is running; takes over the lock of a killed script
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

# The PID in the file may have been reused by another program.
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
