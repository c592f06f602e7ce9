#!/bin/sh
# Defines a function that lets systemd run staged binaries on a host with SELinux.
#
#   label_binaries VERSIONS ETCD   labels the binaries in every version under VERSIONS, and adds a rule to the policy so
#                                  that the labels survive `restorecon`. ETCD is the path from which etcd is started
#
# The policy labels files under /usr/local/lib as `lib_t`, and systemd runs those in its own domain, which may not
# connect to peers. They get `bin_t`, or the type of ETCD if a policy confines it. Fails only if SELinux is enforcing.
# A minimal installation has semodule but not semanage. Both expect a path after the policy's substitutions.
# Source: fedora-selinux/selinux-policy, c9s: libraries.fc, `unconfined_server_domtrans` in unconfined.if and
# config/file_contexts.subs_dist; semanage-fcontext(8); the CIL reference guide, `filecon`.

. ../../../host/files/durable-functions.sh

policy_type() { matchpathcon -n -m file "$1" 2>/dev/null | cut -s -d : -f 3; }

pattern_for() {
  files=/etc/selinux/$(sed -n 's/^SELINUXTYPE=//p' /etc/selinux/config)/contexts/files/file_contexts
  cat "$files.subs" "$files.subs_dist" 2>/dev/null | top=$1 awk '
    BEGIN { path = ENVIRON["top"] }
    /^\// && index(path "/", $1 "/") == 1 { path = $2 substr(path, length($1) + 1) }
    END { gsub(/[^A-Za-z0-9_\/-]/, ".", path); print path "/[^/]+/etcd(ctl|utl)?" }'
}

add_rule() {
  if command -v semanage >/dev/null 2>&1; then
    semanage fcontext -a -f f -t "$2" "$1" 2>/dev/null || semanage fcontext -m -f f -t "$2" "$1"
  else
    work=$(mktemp -d) || return 1
    module=$work/quorate_etcd_$(printf %s "$1" | cksum | cut -d ' ' -f 1).cil
    echo "(filecon \"$1\" file (system_u object_r $2 ((s0) (s0))))" >"$module" && semodule -i "$module"
    rm -rf "$work"
  fi
}

label_binaries() (
  has_selinux && [ "$(id -u)" -eq 0 ] && top=$(readlink -f -- "$1") || exit 0
  wanted=bin_t
  for type in "$(policy_type "$2")" "$(type_of "$(readlink -f -- "$2")")"; do
    case $type in shell_exec_t) ;; *_exec_t) wanted=$type ;; esac
  done
  is_runnable() { case $(policy_type "$top/0/etcd") in "$wanted" | *_exec_t) ;; *) return 1 ;; esac; }
  if ! is_runnable; then
    pattern=$(pattern_for "$top")
    add_rule "$pattern" "$wanted" >&2
    flush_tree /etc/selinux /var/lib/selinux || exit 1
    if ! is_runnable; then
      [ "$(getenforce)" = Enforcing ] || exit 0
      echo "SELinux would not let etcd run from $top. Run this on the host, then retry: semanage fcontext -a -f f -t $wanted '$pattern'" >&2
      exit 1
    fi
  fi
  for binary in "$top"/*/etcd "$top"/*/etcdctl "$top"/*/etcdutl; do
    [ ! -f "$binary" ] || [ "$(type_of "$binary")" = "$wanted" ] || { restorecon -- "$binary" && flush "$binary"; } || exit 1
  done
)
