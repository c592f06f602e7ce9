#!/bin/sh
# Switches the etcd binary directory to a staged version using symlinks.
#
# Arguments:
#   bin       the etcd binary directory, or a symlink to it
#   version   the directory of the staged version
#   run       the run key
#
# The previous symlink or binary is saved as `PATH.quorate-RUN`. A retry does not overwrite that copy. A binary
# is saved as a hard link where possible, so that nothing large is written while the member is down. The marker
# `PATH.quorate-RUN.none` records that a binary did not exist.

. ./label-function.sh
. ./package-functions.sh
. ./replace-function.sh

bin=$(real_bin "$1") version=$2 run=$3

mark=quorate-$run

# `point PATH TARGET` replaces PATH with a symlink to TARGET.
point() {
  if [ ! -e "$1.$mark.none" ] && [ ! -e "$1.$mark" ] && [ ! -L "$1.$mark" ] && { [ -e "$1" ] || [ -L "$1" ]; }; then
    rm -f "$1.$mark.half"
    { [ ! -L "$1" ] && ln "$1" "$1.$mark.half" 2>/dev/null; } || cp -Pp "$1" "$1.$mark.half" || return 1
    flush_entry "$1.$mark.half" && rename_entry "$1.$mark.half" "$1.$mark" || return 1
  fi
  rm -f "$1.$mark.new"
  ln -s "$2" "$1.$mark.new" && replace "$1.$mark.new" "$1"
}

label_binaries "${version%/*}" "$bin/etcd" || exit 1
if [ -L "$bin" ] || [ ! -e "$bin" ]; then
  { make_directory "$(dirname "$bin")" && point "$bin" "$version"; } || { echo "could not link $bin to $version" >&2; exit 1; }
else
  for program in etcd etcdctl etcdutl; do
    [ -e "$version/$program" ] || continue
    [ -e "$bin/$program" ] || [ -L "$bin/$program" ] || make_marker "$bin/$program.$mark.none" || exit 1
    # A link that does not point to a staged version belongs to someone else, and so does its protection.
    case $(readlink "$bin/$program") in '' | "${version%/*}"/*) divert "$bin/$program" || exit 1 ;; esac
    point "$bin/$program" "$version/$program" || { echo "could not replace $bin/$program" >&2; exit 1; }
  done
fi
