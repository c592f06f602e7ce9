#!/bin/sh
# Validates a new HAProxy configuration file, together with the other files that the running HAProxy has loaded.
#
# Arguments: PATH NEW
#   PATH   the current file
#   NEW    the file to validate in place of PATH
# Exit code: that of `haproxy -c`, or 0 if HAProxy is not installed. For a file that is validated on its own, code 2 (no
# errors, but no listener) becomes 0.

path=$1; new=$2
command -v haproxy >/dev/null 2>&1 || { echo "not checked: haproxy is not installed"; exit 0; }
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
# shellcheck disable=SC2013 # These paths contain no spaces.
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
