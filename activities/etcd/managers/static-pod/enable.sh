#!/bin/sh
# Lifts the fence. Fails if somebody put a file into it.
# Arguments: MANIFEST.

manifest=$1
. ./functions.sh

[ -d "$manifest" ] || exit 0
rm -f "$note" && rmdir "$manifest" 2>/dev/null && exit 0
# shellcheck disable=SC2012 # The names are only for the message.
fail "the fence $manifest is not empty: somebody put a file into it ($(ls "$manifest" | head -n 3 | tr '\n' ' ')). Move it elsewhere, then retry"
