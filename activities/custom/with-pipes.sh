#!/bin/sh
# Runs a command with pipes for its output, and exits with its code.
#
# Arguments: ARGV…

exec 5>&1
code=$({ { { "$@" 3>&- 4>&- 5>&-; echo $? >&4; } 2>&1 >&3 | cat >&2; } 3>&1 | cat >&5; } 4>&1)
exit "${code:-1}"
