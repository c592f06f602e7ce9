#!/bin/sh
# Functions for binaries in the operating system's own directories.
#
#   real_bin DIR        prints DIR, resolved if it is a system directory, so that a link such as /bin is never replaced
#   divert PATH         makes dpkg install its version of PATH under another name
#   end_diversion PATH  undoes that, and moves the package's version into place if PATH is missing
#
# A package would replace the link to a staged binary, possibly with a version that cannot read the data. A local
# diversion also applies to packages that are installed later. Source: dpkg-divert(1), `--local`.

. ../../../host/files/durable-functions.sh

real_bin() {
  case ${1%/} in
    /bin | /sbin | /usr/bin | /usr/sbin | /usr/local/bin | /usr/local/sbin) readlink -f "$1" || printf '%s\n' "$1" ;;
    *) printf '%s\n' "$1" ;;
  esac
}
divert() {
  [ "$(dpkg-divert --truename "$1" 2>/dev/null)" = "$1" ] || return 0
  case ${1%/*} in /usr/bin | /usr/sbin) ;; *) dpkg-query --search "$1" >/dev/null 2>&1 || return 0 ;; esac
  dpkg-divert --quiet --local --no-rename --divert "$1.quorate-packaged" --add "$1" && flush_entry /var/lib/dpkg/diversions
}
end_diversion() {
  [ "$(dpkg-divert --truename "$1" 2>/dev/null)" = "$1.quorate-packaged" ] || return 0
  if [ ! -e "$1" ] && [ -e "$1.quorate-packaged" ]; then rename_entry "$1.quorate-packaged" "$1" || return 1; fi
  dpkg-divert --quiet --no-rename --remove "$1" && flush_entry /var/lib/dpkg/diversions
}
