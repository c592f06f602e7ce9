#!/bin/sh
# Arguments: binDir, the version's directory, the run's key. Keeps the former link or program under a name with the run's
# key. A retry does not replace what the first try kept.

. ./replace-function.sh
bin=$1; version=$2; mark=quorate-$3
point() {
  if [ ! -e "$1.$mark" ] && [ ! -L "$1.$mark" ] && { [ -e "$1" ] || [ -L "$1" ]; }; then
    cp -Pp "$1" "$1.$mark.half" && mv -f "$1.$mark.half" "$1.$mark" || return 1
  fi
  rm -f "$1.$mark.new"
  ln -s "$2" "$1.$mark.new" && replace "$1.$mark.new" "$1"
}
if [ -L "$bin" ] || [ ! -e "$bin" ]; then
  mkdir -p "$(dirname "$bin")" && point "$bin" "$version" || { echo "$bin could not be linked to $version" >&2; exit 1; }
else
  for program in etcd etcdctl etcdutl; do
    [ -e "$version/$program" ] || continue
    point "$bin/$program" "$version/$program" || { echo "$bin/$program could not be replaced" >&2; exit 1; }
  done
fi
