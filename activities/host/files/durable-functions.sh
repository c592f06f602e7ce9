#!/bin/sh
# Defines the functions through which scripts change files. When one succeeds, its change survives a power failure.
#
#   flush_entry PATH…      flushes each path and its directory, after the path was created, changed or removed
#   flush_tree DIR…        the same for each directory and everything in it
#   make_directory DIR     creates a directory and its parents
#   make_marker FILE       creates an empty file
#   remove_entry PATH…     removes files, links or whole directories
#   rename_entry FROM TO   renames a file or directory that is already on disk
#   commit NEW PATH        flushes the file NEW and renames it to PATH, with the SELinux label that belongs there
#   write_whole PATH       replaces PATH with stdin, which is first written to PATH.new
#
# A file must be flushed before it is renamed, or a power failure can leave the new name with an empty file. The name
# itself is only durable once its directory has been flushed. The functions overwrite only variables that start with
# `flush_`.
# Source: fsync(2), "does not necessarily ensure that the entry in the directory […] has also reached disk".

. ./flush-function.sh
. ./label-functions.sh

flush_entry() {
  flush_previous=
  for flush_path; do
    shift
    [ -L "$flush_path" ] || set -- "$@" "$flush_path"
    flush_path=${flush_path%/}
    case $flush_path in */*) flush_parent=${flush_path%/*}/ ;; *) flush_parent=. ;; esac
    [ "$flush_parent" = "$flush_previous" ] || set -- "$@" "$flush_parent"
    flush_previous=$flush_parent
  done
  flush "$@"
}
flush_tree() (
  for top; do
    [ ! -d "$top" ] || find "$top/" \( -type f -o -type d \) -exec sync -- {} + 2>/dev/null ||
      find "$top/" \( -type f -o -type d \) | while IFS= read -r path; do flush "$path" || exit 1; done || exit 1
  done
  flush_entry "$@"
)
make_directory() {
  [ ! -d "$1" ] || return 0
  make_directory "$(dirname -- "$1")" && mkdir -p -- "$1" && settle_label "$1" && flush_entry "$1"
}
make_marker() { true >"$1" && flush_entry "$1"; }
remove_entry() { rm -rf -- "$@" && flush_entry "$@"; }
rename_entry() { mv -f -- "$1" "$2" && flush_entry "$2" "$1"; }
commit() { copy_label "$2" "$1" && flush "$1" && mv -f -- "$1" "$2" && settle_label "$2" && flush_entry "$2" "$1"; }
write_whole() { cat >"$1.new" && commit "$1.new" "$1"; }
