#!/bin/sh
# Runs the start command and, one second later, the status command. Exits with 91 if etcd has crashed by then.
# Arguments: COUNT of words in the start command, the start command, the status command.

count=$1; shift
. ../two-commands.sh

first "$count" "$@" || exit $?
sleep 1
second "$count" "$@" >/dev/null 2>&1 || { echo "etcd was not running one second after being started (the status command exited with code $?)" >&2; exit 91; }
