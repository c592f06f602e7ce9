#!/bin/sh
# Reads more of a host. Arguments: pairs of a kind and a path.

. ./look-functions.sh
while [ "$#" -gt 1 ]; do
  case $1 in
    file) file file "$2" ;;
    real) part "real $2"; readlink -f -- "$2" ;;
    data)
      if [ -n "$(ls -A -- "$2" 2>/dev/null | grep -v -e '^lost+found$' -e '^[.]quorate' | head -n 1)" ]; then
        part "data $2"
        ls -ldL -- "$2" | { read -r _ _ user group _; echo "$user:$group"; }
      fi ;;
    certificates)
      for path in "$2"/*.crt "$2"/*.pem "$2"/*.cert; do
        case $path in *key*) continue ;; esac
        if [ -f "$path" ]; then file file "$path"; fi
      done
      part "keys $2"
      for path in "$2"/*.key "$2"/*key*.pem; do if [ -f "$path" ] && [ -r "$path" ]; then printf '%s\n' "$path"; fi; done ;;
  esac
  shift 2
done
exit 0
