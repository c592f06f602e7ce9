#!/bin/sh
# `of_data` prints the owner of the database, which etcd has created, or else of a directory for it. A mount point of
# root without data and without etcd's mode tells nothing: every new file system is like that.

. ../../host/inspect/place-functions.sh
data=$2
found() { [ -z "$1" ] || { echo "$1"; exit 0; }; }
names_of() { ls -ldL -- "$1" | { read -r _ _ user group _; echo "$user:$group"; }; }
of_data() {
  for below in /member/snap/db ''; do
    for path in "$data" "$data".quorate-* "$data"/.quorate-*; do
      [ -d "$path" ] && [ -e "$path$below" ] || continue
      names=$(names_of "$path$below")
      [ "${names%:*}" != root ] || holds_data "$path" || ! is_fixed "$data" ||
        ls -ldL -- "$path" | grep -q "^drwx------" || continue
      echo "$names"
      return
    done
  done
}
