#!/bin/sh
# Lists a directory (following it if it is a symlink), excluding `lost+found` and Quorate's own entries.
#
# Arguments: ROOT MARK
#   ROOT   the directory
#   MARK   the name of the file that marks an incomplete copy
# Output: `user UID`, any findings (absent, other, incoming, unreadable, hostile, odd), the lines of `ls -ld`, and `end`.
# `parseManifest` in copy-manifest.ts parses this output.

root=$1 mark=$2
LC_ALL=C QUOTING_STYLE=literal TIME_STYLE=locale
export LC_ALL QUOTING_STYLE TIME_STYLE
set -f
echo "user $(id -u)"
[ -e "$root" ] || { echo absent; exit 0; }
[ -d "$root" ] || { echo other; exit 0; }
cd "$root" 2>/dev/null || { echo "unreadable ."; exit 0; }
data() { find . \( -path ./lost+found -o -path './.quorate*' \) -prune -o "$@"; }
[ ! -e "$mark" ] || echo incoming
# Run one combined `find` first, to skip the three `find` commands below if they would report nothing.
if [ -n "$(data -name '*[[:cntrl:]]*' -print -o ! -type d ! -type f -print 2>&1)" ]; then
  data -print 2>&1 >/dev/null | grep -v 'No such file' | head -n 1 | sed 's/^/unreadable /'
  data -name '*[[:cntrl:]]*' -print | head -n 1 | tr -c '[:print:]' '?' | sed 's/^/hostile /'
  data ! -type d ! -type f -print | sed 's/^/odd /'
fi
data -type f -print | while IFS= read -r path; do
  [ -r "$path" ] || [ ! -e "$path" ] || printf 'unreadable %s\n' "$path"
done
data -exec ls -ld {} + 2>/dev/null
echo end
