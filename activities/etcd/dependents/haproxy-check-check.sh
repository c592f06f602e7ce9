#!/bin/sh
# Arguments: path of the present file, new file. The exit code 2 is fine: the file has no errors and no listener.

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
for process in $(grep -lx haproxy /proc/[0-9]*/comm 2>/dev/null); do
  process=$(basename "$(dirname "$process")")
  set --; read=
  while IFS= read -r file; do
    [ -n "$file" ] || continue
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
