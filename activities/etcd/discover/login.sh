#!/bin/sh
# Prints who has logged in.
#
# Arguments: none
# Output: the part `login`, with lines `NAME=VALUE`.

. ./look-functions.sh
part login
echo "id=$(id -u)"
echo "home=$HOME"
echo "name=$(uname -n)"
echo "system=$(uname -s)"
if [ -d /var/lib/quorate ] && [ -w /var/lib/quorate ]; then echo work=yes; fi
exit 0
