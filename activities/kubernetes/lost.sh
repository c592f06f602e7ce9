#!/bin/sh
# Arguments: data directory, target of the copy, member's name, directory of a separate log, revision, number of keys, keys to
# leave out, and the flags with which etcdctl reaches the restored cluster. Prints the revision of the data, a line
# `key created|changed|deleted KEY` for each later change, and their numbers. Kubernetes compacts its history every few
# minutes, so a deletion shows only as a key that the restored cluster has from before, and the former data has not.

. ../etcd/restore/copy-function.sh
copy=$2 after=$5 most=$6 skipped=$7
throwaway_clean() { rm -rf "$copy"; }
throwaway_begin
copy_directory "$1" "$copy" "$4"
throwaway_start "$copy" "$3" --force-new-cluster
shift 7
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
