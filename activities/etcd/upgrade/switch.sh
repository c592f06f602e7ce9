#!/bin/sh
# Makes the directory of etcd's programs provide a staged version, by links.
#
# Arguments:
#   bin       the directory of etcd's programs, or a link to it
#   version   the directory of the version
#   run       the key of the run
#
# The former link or program is kept as `PATH.quorate-RUN`. A retry does not replace what the first try kept.

. ./replace-function.sh

bin=$1 version=$2 run=$3

mark=quorate-$run

# `point PATH TARGET` replaces the path by a link.
point() {
  if [ ! -e "$1.$mark" ] && [ ! -L "$1.$mark" ] && { [ -e "$1" ] || [ -L "$1" ]; }; then
    cp -Pp "$1" "$1.$mark.half" && mv -f "$1.$mark.half" "$1.$mark" || return 1
  fi
  rm -f "$1.$mark.new"
  ln -s "$2" "$1.$mark.new" && replace "$1.$mark.new" "$1"
}

if [ -L "$bin" ] || [ ! -e "$bin" ]; then
  { mkdir -p "$(dirname "$bin")" && point "$bin" "$version"; } || { echo "$bin could not be linked to $version" >&2; exit 1; }
else
  for program in etcd etcdctl etcdutl; do
    [ -e "$version/$program" ] || continue
    # An update of Debian's package would replace the link, perhaps by a version that cannot read the data.
    if [ ! -L "$bin/$program" ] && dpkg-query --search "$bin/$program" >/dev/null 2>&1 &&
      [ "$(dpkg-divert --truename "$bin/$program")" = "$bin/$program" ]; then
      dpkg-divert --quiet --local --no-rename --divert "$bin/$program.quorate-packaged" --add "$bin/$program" || exit 1
    fi
    point "$bin/$program" "$version/$program" || { echo "$bin/$program could not be replaced" >&2; exit 1; }
  done
fi
