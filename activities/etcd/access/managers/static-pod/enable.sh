#!/bin/sh
# Removes the fence. Fails if a file has been added to the fence directory.
# Arguments: MANIFEST.

manifest=$1
. ./functions.sh

if [ ! -d "$manifest" ] || { rm -f "$note" && rmdir "$manifest" 2>/dev/null; }; then flush "$folder"; exit; fi
# shellcheck disable=SC2012 # The names are only for the message.
fail "the fence directory $manifest contains an unexpected file ($(ls "$manifest" | head -n 3 | tr '\n' ' ')). Move it elsewhere, then retry"
