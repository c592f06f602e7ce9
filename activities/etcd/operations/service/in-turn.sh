#!/bin/sh
# Runs a command without stdin and, if that succeeds, a second command.
# Arguments: the number of words in the first command, followed by both commands.

count=$1; shift
. ../../access/managers/two-commands.sh

first "$count" "$@" </dev/null && second "$count" "$@"
