#!/bin/sh
# Removes the fence. Fails if a file has been added to the fence directory.
# Arguments: MANIFEST.

manifest=$1
. ./functions.sh

[ -d "$manifest" ] || exit 0
rm -f "$note" && rmdir "$manifest" 2>/dev/null && exit 0
# shellcheck disable=SC2012 # The names are only for the message.
fail "the fence directory $manifest contains an unexpected file ($(ls "$manifest" | head -n 3 | tr '\n' ' ')). Move it elsewhere, then retry"
