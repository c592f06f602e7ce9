#!/bin/sh
# Shell function that prints the report of a throw-away etcd on its data: the lines `state JSON`, `members JSON`,
# `count N` and `kvhash JSON`, with the output of etcdctl. The count ignores the limit; etcdctl 3.4 has no `--count-only`.

throwaway_report() {
  answer=$(ctl endpoint status -w json) || fail 'the throw-away etcd did not report its status'
  echo "state $answer"
  answer=$(ctl member list -w json) || fail 'the throw-away etcd did not list its members'
  echo "members $answer"
  answer=$(ctl get '' --from-key --keys-only --limit=1 -w fields) || fail 'the throw-away etcd did not count its keys'
  echo "count $(printf '%s\n' "$answer" | sed -n 's/^"Count" : //p' | tail -n 1)"
  answer=$(ctl endpoint hashkv -w json) || fail 'the throw-away etcd did not hash its keys'
  echo "kvhash $answer"
}
