#!/bin/sh
# Creates the user and the directories for a member of a new cluster.
#
# etcd creates the WAL directory itself, so its parent directory must be writable.
# Source: `Create` in etcd's wal package, 3.4 to 3.7.
#
# Arguments: USER DATA CONFIG BIN VERSION LOGS
#   USER      the user that etcd runs as; "?" means `etcd` if that user exists
#   DATA      the data directory
#   CONFIG    the configuration directory
#   BIN       binDir; if it does not exist, it is created as a symbolic link to VERSION
#   VERSION   the directory of the etcd version, or ""
#   LOGS      a separate WAL directory, or ""
# Output: the last line is the user, or "" if none was chosen.
# Exit code: 80 if the data directory is not empty.

. ../../access/host/prepare-function.sh
. ../../config/binaries/label-function.sh
user=$1; data=$2; config=$3; bin=$4; version=$5; logs=$6
refuse() { echo "$2" >&2; exit 80; }
root=no; [ "$(id -u)" -ne 0 ] || root=yes
if [ "$user" = '?' ]; then user=; id etcd >/dev/null 2>&1 && user=etcd; fi
[ "$root" = yes ] || user=
if [ -n "$user" ] && ! id "$user" >/dev/null 2>&1; then
  if command -v useradd >/dev/null 2>&1; then
    useradd --system --user-group --no-create-home --home-dir "$data" --shell /usr/sbin/nologin "$user" >&2 || exit 1
  else
    adduser -S -D -H -h "$data" -s /sbin/nologin "$user" >&2 || exit 1
  fi
  flush_entry /etc/passwd /etc/group /etc/shadow /etc/gshadow || exit 1
fi
make_directory "$config" || exit 1
! holds_data "$data" || refuse no-cluster-yet "$data is not empty"
owner=; [ -z "$user" ] || owner=$user:$(id -gn "$user")
prepare_directory "$data" "$owner" || exit 1
[ -z "$logs" ] || logs=$(dirname "$logs")
if [ -n "$logs" ] && [ ! -d "$logs" ]; then
  make_directory "$logs" || exit 1
  [ -z "$owner" ] || { chown "$owner" "$logs" && flush "$logs"; } || exit 1
fi
if [ -n "$version" ] && [ ! -e "$bin" ] && [ ! -L "$bin" ]; then
  label_binaries "${version%/*}" "$bin/etcd" || exit 1
  make_directory "$(dirname "$bin")" && ln -s "$version" "$bin" && settle_label "$bin" && flush_entry "$bin" || exit 1
fi
echo "$user"
