#!/bin/sh
# Removes the fence, unmasks the unit and enables it.
# Arguments: UNIT.

unit=$1
. ./functions.sh
. ../../../../host/systemd/flush-function.sh

look
[ "$load" != not-found ] || missing
rm -f "$fence" || exit 1
rmdir "$dir" 2>/dev/null
[ "$load" != masked ] || systemctl unmask "$unit" || exit 1
[ "$file" = enabled ] || systemctl enable "$unit" || exit 1
flush "$dir" && flush_links || exit 1
! reads_fence || { systemctl daemon-reload && look; } || exit 1
[ "$load" != masked ] || fail "$unit is still masked"
