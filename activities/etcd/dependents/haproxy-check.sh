#!/bin/sh
# Checks a new configuration file of HAProxy, together with the other files of the HAProxy that reads the present one.
#
# Arguments: PATH NEW
#   PATH   the present file
#   NEW    the file to check in its place
# Exit code: that of `haproxy -c`, or 0 without HAProxy. For a file that is checked alone, the code 2 becomes 0: the file
# has no errors and no listener.

path=$1; new=$2
command -v haproxy >/dev/null 2>&1 || { echo "not checked: there is no haproxy"; exit 0; }
files_of() (
  cd "/proc/$1/cwd" 2>/dev/null || exit 0
  here=$(pwd -P); LC_ALL=C; export LC_ALL
  tr '\0' '\n' <"/proc/$1/cmdline" | {
    taken=
    while IFS= read -r word; do
      if [ -z "$taken" ]; then
        case $word in -f) taken=one ;; --) taken=all ;; esac
        continue
      fi
      [ "$taken" = all ] || taken=
      case $word in /*) ;; *) word=$here/$word ;; esac
      if [ ! -d "$word" ]; then echo "$word"; continue; fi
      for each in "$word"/*.cfg; do [ ! -f "$each" ] || echo "$each"; done
    done
  }
)
# shellcheck disable=SC2013 # These paths have no blanks.
for process in $(grep -lx haproxy /proc/[0-9]*/comm 2>/dev/null); do
  process=$(basename "$(dirname "$process")")
  set --; read=
  while IFS= read -r file; do
    [ -n "$file" ] || continue
    # shellcheck disable=SC3013 # dash, bash and busybox have -ef, and POSIX has it since 2024.
    if [ "$file" -ef "$path" ]; then file=$new; read=yes; fi
    set -- "$@" -f "$file"
  done <<END
$(files_of "$process")
END
  [ -z "$read" ] || exec haproxy -c "$@"
done
haproxy -c -f "$new"
code=$?
[ "$code" = 2 ] || exit "$code"
