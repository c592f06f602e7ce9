#!/bin/sh
# Undoes write-config.sh. Does nothing if that script did not save a copy.
#
# Arguments: PATH KEPT [RELOAD…], as for write-config.sh

. ../../../host/files/undo-functions.sh
path=$1; kept=$2; shift 2
if [ -e "$kept" ]; then check_copy "$kept" "$path"; commit "$kept" "$path" || exit 1
elif [ -e "$kept.none" ]; then rm -f "$path" && flush_entry "$path" || exit 1; fi
forget_copy "$kept" && "$@"
