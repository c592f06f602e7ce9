#!/bin/sh
# Reads the files and directories referenced in the output of look.sh.
#
# Arguments: pairs of KIND and PLACE. The kinds:
#   file           prints the file
#   real           prints the path with symlinks resolved
#   data           prints the owner of the directory if it contains data
#   certificates   prints the certificates in the directory, and the paths of the keys that can be read
#   key            prints the path if it can be read
# Output: sections, as described in look-functions.sh.

. ./look-functions.sh
while [ "$#" -gt 1 ]; do
  kind=$1 place=$2
  case $kind in
    file) file file "$place" ;;
    real) part "real $place"; readlink -f -- "$place" ;;
    key) if [ -r "$place" ]; then part "keys $place"; printf '%s\n' "$place"; fi ;;
    data)
      # shellcheck disable=SC2010 # The names are not parsed; only their presence matters.
      if [ -n "$(ls -A -- "$place" 2>/dev/null | grep -v -e '^lost+found$' -e '^[.]quorate' | head -n 1)" ]; then
        part "data $place"
        # shellcheck disable=SC2012 # File names are not parsed, and `stat` differs between systems.
        ls -ldL -- "$place" | { read -r _ _ user group _; echo "$user:$group"; }
      fi ;;
    certificates)
      for path in "$place"/*.crt "$place"/*.pem "$place"/*.cert; do
        case $path in *key*) continue ;; esac
        if [ -f "$path" ]; then file file "$path"; fi
      done
      part "keys $place"
      for path in "$place"/*.key "$place"/*key*.pem; do if [ -f "$path" ] && [ -r "$path" ]; then printf '%s\n' "$path"; fi; done ;;
  esac
  shift 2
done
exit 0
