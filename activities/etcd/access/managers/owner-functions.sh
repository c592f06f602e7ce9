#!/bin/sh
# Helpers for the `owner.sh` of each service manager. Expects `data`, the data directory.
#
#   found OWNER       prints the owner and exits, unless the owner is ""
#   found_own_user    prints the current user and exits; prints nothing for root, the only user that can chown files
#   names_of PATH     prints the USER:GROUP of a file
#   of_data           prints the owner of the database file or, if there is no such file, of a data directory
#
# Ignores a mount point that looks like a new file system: owned by root, without data and without etcd's mode (700).

. ../../../host/inspect/place-functions.sh
found() { [ -z "$1" ] || { echo "$1"; exit 0; }; }
found_own_user() { [ "$(id -u)" -eq 0 ] || found "$(id -un):$(id -gn)"; exit 0; }
# shellcheck disable=SC2012 # POSIX has no other program that prints the owner.
names_of() { ls -ldL -- "$1" | { read -r _ _ user group _; echo "$user:$group"; }; }
of_data() {
  for below in /member/snap/db ''; do
    for path in "${data?}" "$data".quorate-* "$data"/.quorate-*; do
      if [ ! -d "$path" ] || [ ! -e "$path$below" ]; then continue; fi
      names=$(names_of "$path$below")
      # shellcheck disable=SC2010 # grep reads the mode, not the name.
      [ "${names%:*}" != root ] || holds_data "$path" || ! is_fixed "$data" ||
        ls -ldL -- "$path" | grep -q "^drwx------" || continue
      echo "$names"
      return
    done
  done
}
