#!/bin/sh
# A function that replaces a link or a file by a rename.
#
#   replace NEW PATH
#
# A plain `mv` would move into a linked directory. -T (GNU, busybox) or -h (BSD) prevents that.

replace() { mv -fT "$1" "$2" 2>/dev/null || mv -fh "$1" "$2" 2>/dev/null || { [ ! -L "$2" ] && mv -f "$1" "$2"; }; }
