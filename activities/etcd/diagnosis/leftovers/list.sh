#!/bin/sh
# Lists the entries that Quorate may have left on a host. recognise.ts decides which of them really are leftovers.
#
# Arguments: WORK VERSIONS WORD…
#   WORK       the work directory
#   VERSIONS   the directory of installed etcd versions
#   WORD       `in:DIRECTORY` lists the entries there that have "quorate" in their name; `used:PATH` is a path in use
# Output: lines of tab-separated fields.
#   entry KIB AGE FLAGS REAL PATH   AGE is seconds since the last change. REAL is the path with symlinks resolved. FLAGS
#                                   has `i` for an incomplete copy, `m` for a mount point, `p` for staged binaries
#   used REAL                       a path in use, or a running binary
#   mark NAME                       a run's lock lease

. ../../../host/inspect/place-functions.sh
work=$1 versions=$2
shift 2
now=$(date +%s)
entry() {
  [ -e "$1" ] || [ -L "$1" ] || return 0
  case $1 in *[![:print:]]*) return 0 ;; esac
  flags=-$2
  [ ! -e "$1/.quorate-incoming" ] || flags=${flags}i
  [ -L "$1" ] || [ ! -d "$1" ] || ! is_mount "$1" || flags=${flags}m
  changed=$(stat -c %Z "$1" 2>/dev/null || stat -f %c "$1") || return 0
  printf 'entry\t%s\t%s\t%s\t%s\t%s\n' "$(du -skx "$1" | cut -f 1)" $((now - changed)) "$flags" "$(real_path "${1%/*}/")/${1##*/}" "$1"
}
# Earlier releases wrote no marker file, so a staged version is also recognised by its job or its parent directory.
is_staged() {
  [ -d "$1" ] && [ ! -L "$1" ] || return 1
  [ -z "$(find "$1" -mindepth 1 ! -name etcd ! -name etcdctl ! -name etcdutl ! -name .quorate-staged)" ] || return 1
  [ "$versions" != "$work/etcd" ] || return 0
  for proof in "$1/.quorate-staged" "$work"/jobs/*place-"${1##*/}"-*; do [ ! -e "$proof" ] || return 0; done
  return 1
}
for word; do
  case $word in
    used:*) printf 'used\t%s\n' "$(readlink -f "${word#used:}")" ;;
    in:*) for path in "${word#in:}"/*quorate* "${word#in:}"/.*quorate*; do entry "$path"; done ;;
  esac
done
for path in "$work"/restore/* "$work"/backups/*-survivor-*.db* "$work"/files/* "$work"/keys/* "$work"/transfers/* "$work"/throwaway/* "$work"/new-* "$work"/database_*; do
  entry "$path"
done
for path in "$versions"/[0-9]*; do ! is_staged "$path" || entry "$path" p; done
for path in "$work"/marks/*; do [ ! -e "$path" ] || printf 'mark\t%s\n' "${path##*/}"; done
find /proc/[0-9]*/exe -maxdepth 0 -exec readlink {} + 2>/dev/null | sed -n 's|^.*/etcd[a-z]*$|used	&|p'
exit 0
