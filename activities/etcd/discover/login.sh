#!/bin/sh
# Prints who has logged in, and whether that user may become root.
#
# Arguments: none
# Output: the part `login`, with lines `NAME=VALUE`.

. ./look-functions.sh
part login
echo "id=$(id -u)"
echo "user=$(id -un)"
echo "home=$HOME"
echo "name=$(uname -n)"
echo "system=$(uname -s)"
if command -v sudo >/dev/null 2>&1 && sudo -n true >/dev/null 2>&1; then echo sudo=yes; fi
if [ -d /var/lib/quorate ] && [ -w /var/lib/quorate ]; then echo work=yes; fi
exit 0
