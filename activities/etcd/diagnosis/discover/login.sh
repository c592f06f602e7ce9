#!/bin/sh
# Prints information about the logged-in user and the host.
#
# Arguments: none
# Output: a `login` section of `NAME=VALUE` lines.

. ./look-functions.sh
part login
echo "id=$(id -u)"
echo "home=$HOME"
echo "name=$(uname -n)"
echo "system=$(uname -s)"
if [ -d /var/lib/quorate ] && [ -w /var/lib/quorate ]; then echo work=yes; fi
exit 0
