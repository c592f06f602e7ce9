#!/bin/sh
# Runs the start command and, one second later, the status command. Exits with 91 if etcd has crashed by then.
# Arguments: COUNT of words in the start command, the start command, the status command.

count=$1; shift
. ../two-commands.sh

first "$count" "$@" || exit $?
sleep 1
second "$count" "$@" >/dev/null 2>&1 || { echo "etcd did not run one second after the start (the status command ended with exit code $?)" >&2; exit 91; }
