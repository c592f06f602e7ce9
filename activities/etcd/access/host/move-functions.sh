#!/bin/sh
# Functions that move data between a directory and a copy of it.
#
#   take_out DIR COPY         moves the directory's data into the copy
#   put_in COPY DIR           moves the copy's data into the directory
#   put_in_copy DIR SUFFIX    calls `put_in` for the copy with that suffix, if there is one
#   is_unfinished COPY        succeeds if a move was interrupted or the copy has no data
#
# A failed move exits with code 81. An interrupted move can be resumed in either direction. If a directory cannot be
# renamed (`is_fixed`), its entries are moved one by one, with `member` moved out last and moved in first. The WAL
# segments in place are always the newest ones, so etcd never finds a truncated WAL. Each rename is on disk before the
# next, so the same holds after a power failure.
#
# The functions overwrite `entry`, `source`, `target`, `held` and `kept_dir`.

. ../../../host/files/durable-functions.sh
. ../../../host/files/owner-function.sh
. ../../../host/inspect/entry-functions.sh
. ../../../host/inspect/place-functions.sh
. ./moving-mark.sh

is_unfinished() { [ -e "$1/$moving_mark" ] || ! holds_data "$1"; }

copy_rights() {
  [ "$(id -u)" -ne 0 ] || chown "$(owner_of "$1/.")" "$2/." || exit 81
  chmod "$(stat -c %a "$1/." 2>/dev/null || stat -f %Lp "$1/.")" "$2/." 2>/dev/null || [ -w "$2" ] || exit 81
  flush "$2" || exit 81
}

move_entry() {
  is_data "$1" || return 0
  ! is_data "$2/${1##*/}" || { echo "both $1 and $2/${1##*/} exist" >&2; exit 81; }
  rename_entry "$1" "$2/${1##*/}" || exit 81
}

replace_empty() { { [ ! -d "$2" ] || rmdir "$2"; } && rename_entry "$1" "$2" || exit 81; }

# A copy takes the SELinux label of the empty directory that it replaces, or of the data that was last moved aside.
label_like_former() {
  has_selinux || return 0
  case $1 in "$2".quorate-*Z) return 0 ;; esac
  target=
  for entry in "$2".quorate-*Z "$2"; do [ ! -d "$entry" ] || target=$entry; done
  copy_label "$target" "$1"
}

settle_data() { ! has_selinux || { settle_label "$1" && flush_tree "$1"; } || exit 81; }

take_out() {
  [ -d "$1" ] || return 0
  [ "${2%/*}" = "$1" ] || { replace_empty "$1" "$2"; return; }
  # shellcheck disable=SC2174 # The parent is the directory itself, which exists.
  mkdir -p -m 0700 "$2" && make_marker "$2/$moving_mark" && flush "$1" || exit 81
  copy_rights "$1" "$2"
  for entry in "$1"/* "$1"/.*; do [ "$entry" = "$1/member" ] || move_entry "$entry" "$2"; done
  move_entry "$1/member" "$2"
  remove_entry "$2/$moving_mark" || exit 81
}

put_in() {
  [ -d "$1" ] || return 0
  if [ "${1%/*}" != "$2" ]; then
    if holds_data "$1" || ! holds_data "$2"; then
      label_like_former "$1" "$2"
      replace_empty "$1" "$2"
      settle_data "$2"
    else rmdir "$1" && flush_entry "$1" || exit 81; fi
    return
  fi
  source=$1 target=$2
  if holds_data "$source"; then
    make_marker "$source/$moving_mark" || exit 81
    copy_rights "$source" "$target"
    move_entry "$source/member" "$target"
    set --
    for entry in "$source"/* "$source"/.*; do set -- "$entry" "$@"; done
    for entry; do move_entry "$entry" "$target"; done
  fi
  rm -f "$source/$moving_mark" && rmdir "$source" && flush "$target" || exit 81
}

# If the directory cannot be renamed, a copy next to it may be on another file system. First copy it into the directory.
put_in_copy() {
  if [ -d "$1$2" ] && is_fixed "$1"; then
    if [ ! -d "$1/$2" ]; then
      { rm -rf "$1/.quorate.part" && cp -Rp "$1$2" "$1/.quorate.part" && flush_tree "$1/.quorate.part" &&
        rename_entry "$1/.quorate.part" "$1/$2"; } || { rm -rf "$1/.quorate.part"; exit 81; }
    fi
    remove_entry "$1$2" || exit 81
  fi
  ! find_kept "$1" "$2" || put_in "$kept_dir" "$1"
}
