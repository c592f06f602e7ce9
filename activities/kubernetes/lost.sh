#!/bin/sh
# Lists the keys written after a revision, by running a temporary etcd on a copy of the old data.
#
# Arguments (after those for throwaway-functions.sh):
#   data       the old data directory
#   copy       the path for the copy, which is removed on exit
#   name       the name of the member
#   log        the separate WAL directory, or ""
#   after      the revision to which the cluster was restored
#   most       the maximum number of keys to print, counted separately for written and deleted keys
#   skipped    an extended regular expression for keys to skip
#   the rest   the etcdctl flags for connecting to the restored cluster
# Input, after that of throwaway-functions.sh: a line with the login for the restored cluster, which may be empty.
# Output: `revision NUMBER` for the old data, `key created|changed|deleted KEY` for each later change, `total NUMBER`
# for the written keys, and `deleted NUMBER`. Also `unlisted WHY` if the restored cluster's keys cannot be listed.
#
# Kubernetes compacts its history every few minutes, so deletions must be inferred: a key was deleted if it came from
# the restored snapshot but is missing from the old data.

. ../etcd/access/host/login-function.sh
. ../etcd/access/temporary/throwaway-functions.sh
. ../etcd/access/temporary/copy-directory-function.sh

data=$1 copy=$2 name=$3 log=$4 after=$5 most=$6 skipped=$7
shift 7
read_login

throwaway_clean() { remove_entry "$copy"; }
throwaway_begin
copy_directory "$data" "$copy" "$log"
throwaway_start "$copy" "$name" --force-new-cluster
ctl --command-timeout=10m get '' --from-key --keys-only -w fields >"$copy/keys" || fail 'the keys could not be listed'
said=$(ETCDCTL_API=3 "$bin/etcdctl" "$@" --command-timeout=10m get '' --from-key --keys-only -w fields 2>&1 >"$copy/restored") ||
  { echo "unlisted exit code $?, $(printf '%s\n' "$said" | tail -n 1 | cut -c 1-300)"; : >"$copy/restored"; }
awk -v after="$after" -v most="$most" -v skipped="$skipped" '
  { isFormer = FILENAME == ARGV[1] }
  /^"Revision" : / && isFormer { print "revision", $3 }
  /^"Key" : / { key = substr($0, 10, length($0) - 10); if (isFormer) former[key] = 1 }
  /^"CreateRevision" : / { isNew = $3 + 0 > after + 0 }
  !/^"ModRevision" : / || key ~ skipped { next }
  isFormer && $3 + 0 > after + 0 && ++total <= most { print "key", (isNew ? "created" : "changed"), key }
  !isFormer && !isNew && !(key in former) && ++deleted <= most { print "key deleted", key }
  END { print "total", total + 0; print "deleted", deleted + 0 }
' "$copy/keys" "$copy/restored"
