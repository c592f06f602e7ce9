#!/bin/sh
# Sets whether a unit starts at boot.
# Arguments: UNIT, VERB (`enable` or `disable`).

. ./flush-function.sh

if [ "$2" = enable ]; then systemctl enable "$1"; else systemctl disable "$1"; fi && flush_links
