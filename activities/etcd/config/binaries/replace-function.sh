#!/bin/sh
# Replaces a symlink or file by renaming another over it.
#
#   replace NEW PATH
#
# A plain `mv` would move NEW into a symlinked directory. -T (GNU, busybox) or -h (BSD) prevents that.

. ../../../host/files/durable-functions.sh

replace() {
  mv -fT "$1" "$2" 2>/dev/null || mv -fh "$1" "$2" 2>/dev/null || { [ ! -L "$2" ] && mv -f "$1" "$2"; } || return 1
  settle_label "$2" && flush_entry "$2"
}
