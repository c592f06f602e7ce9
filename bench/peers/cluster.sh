#!/usr/bin/env bash
# What the procedures in bash and Ansible have in common. They change a cluster as a careful operator would with etcdctl
# and SSH. bench/world.ts sets the variables: SSH_CONFIG with a lasting connection to each host, the address of each
# host in h1, h2 and so on, BINARIES with the programs of each version, and those of etcdctl.
# `cluster.sh FUNCTION ARGUMENTS` calls one function.
set -euo pipefail

members='h1 h2 h3'
data=/var/lib/etcd

fail() {
  echo "$1" >&2
  exit 1
}

# With PROOFS set, the procedures also make the slow checks of Quorate that an operator would leave out.
proofs() { [ -n "${PROOFS:-}" ]; }

# With proofs, files are also written as Quorate writes them, because the clients would wait too long otherwise.
even=$(cat "$(dirname "${BASH_SOURCE[0]}")/../../activities/host/files/even-functions.sh")

# on HOST SCRIPT: runs a script on a host as root.
on() { ssh -F "$SSH_CONFIG" "$1" "sudo sh -c $(printf %q "$2")"; }

# Behind a bastion, which GATE names, etcd's clients run there.
if [ -n "${GATE:-}" ]; then
  at_gate() {
    local name words=("PATH=/opt/etcd/current:/usr/bin")
    for name in "${!ETCDCTL_@}"; do words+=("$name=${!name}"); done
    ssh -n -F "$SSH_CONFIG" "$GATE" "sudo env $(printf '%q ' "${words[@]}" "$@")"
  }
  etcdctl() { at_gate etcdctl "$@"; }
  etcdutl() { at_gate etcdutl "$@"; }
  curl() { at_gate curl "$@"; }
fi

# Prints a script that stops etcd. With proofs it also ends etcd's last wait as Quorate does, so that this does not hide
# what the proofs cost. `at-once` is for a member without a leader.
stop_etcd() {
  local closed="flock $data/member/snap/db true"
  [ -z "${1:-}" ] || closed=:
  ! proofs || echo '
    if pid=$(pidof etcd); then
      systemctl stop --no-block etcd
      '"$closed"'
      kill -HUP $pid 2>/dev/null || true
    fi'
  echo 'systemctl stop etcd'
}

# for_members FUNCTION ARGUMENTS: calls a function for the hosts of all members at once, with the host as its first argument.
for_members() {
  local host job jobs=''
  for host in $members; do
    "$1" "$host" "${@:2}" &
    jobs+=" $!"
  done
  for job in $jobs; do wait "$job"; done
}

# next_start HOST: with proofs, checks the unit, the settings, the program, the keys and the disk, as Quorate does before
# its first change, and before each stop and start.
next_start() {
  ! proofs || on "$1" 'set -ea
    exec >/dev/null
    systemctl show --property=LoadState,NeedDaemonReload,User,ExecStart,EnvironmentFiles etcd
    systemctl cat etcd
    . /etc/etcd/etcd.env
    /opt/etcd/current/etcd --version
    df /var/lib
    cd /etc/etcd/pki
    SSL_CERT_FILE=/dev/null
    for name in server peer; do
      setpriv --reuid=etcd --regid=etcd --init-groups test -r $name.key -a -r $name.crt -a -r ca.crt
      [ "$(openssl x509 -in $name.crt -noout -pubkey)" = "$(openssl pkey -in $name.key -pubout)" ]
    done'
}

# With proofs, reads on every host whose data it has, as Quorate does before each start and each restore.
whose_data() {
  local members='h1 h2 h3 h4 h5'
  ! proofs || for_members on "head -c 1024 $data/member/wal/*.wal >/dev/null 2>&1 || true"
}

client_url() { echo "https://${!1}:2379"; }
peer_url() { echo "https://${!1}:2380"; }

# Succeeds if all members answer and know the same leader, none is a learner, has an alarm or is 100 entries behind.
healthy() {
  etcdctl endpoint health >/dev/null 2>&1 &&
    etcdctl endpoint status -w json 2>/dev/null | jq -e '
      map(.Status)
      | length == 3
      and (map(.leader) | unique | length) == 1
      and all(.[]; .isLearner != true and (.errors // []) == [])
      and (map(.raftIndex) | max) - (map(.raftAppliedIndex) | min) < 100' >/dev/null
}

until_healthy() {
  local try
  for try in {1..600}; do
    ! healthy || return 0
    sleep 0.1
  done
  fail 'The members did not become healthy.'
}

# Fails unless all members hold the same data.
same_data() {
  local revision hashes
  revision=$(etcdctl endpoint status -w json | jq 'map(.Status.header.revision) | min')
  hashes=$(etcdctl endpoint hashkv --command-timeout=10m --rev "$revision" -w json | jq 'map(.HashKV.hash) | unique | length')
  [ "$hashes" = 1 ] || fail 'The members hold different data.'
}

# Prints the host of the leader.
leader() {
  local host url
  url=$(etcdctl endpoint status -w json |
    jq -r '.[] | select(.Status.leader == .Status.header.member_id) | .Endpoint')
  for host in $members; do
    [ "$(client_url "$host")" != "$url" ] || echo "$host"
  done
}

# Prints the hosts of all members, the leader last.
leader_last() {
  local host last
  last=$(leader)
  for host in $members; do
    [ "$host" = "$last" ] || echo "$host"
  done
  echo "$last"
}

# Prints the version of the cluster, such as 3.6.0.
cluster_version() {
  curl --silent --cacert "$ETCDCTL_CACERT" --cert "$ETCDCTL_CERT" --key "$ETCDCTL_KEY" "$(client_url h1)/version" |
    jq -r .etcdcluster
}

# Prints the ID of the member on a host. The JSON of etcdctl has IDs as numbers, which jq would round.
member_id() { etcdctl member list | awk -F', ' -v url="$(client_url "$1")" '$5 == url { print $1 }'; }

# hand_over HOST: moves the leadership to another host if this one has it.
hand_over() {
  local to
  [ "$(leader)" = "$1" ] || return 0
  for to in $members; do [ "$to" = "$1" ] || break; done
  etcdctl move-leader "$(member_id "$to")" >/dev/null
}

# backup HOST FILE: saves a snapshot of the member on a host, and checks it.
backup() {
  if proofs; then
    proven_backup "$1" "$data.${2##*/}"
    return
  fi
  ETCDCTL_ENDPOINTS=$(client_url "$1") etcdctl snapshot save "$2" >/dev/null 2>&1
  etcdutl snapshot status "$2" >/dev/null
}

# check_snapshot FILE: prints a script that checks the SHA-256 at the end of a snapshot, which etcdutl does not.
check_snapshot() {
  echo "[ \$(head -c -32 $1 | openssl dgst -sha256 -r | cut -c -64) = \$(tail -c 32 $1 | od -An -v -tx1 | tr -d ' \\n') ]"
}

# proven_backup HOST FILE: saves the snapshot on that host, checks it, and notes what a restore must bring back. A second
# copy goes to a spare, as in Quorate's backup without a destination.
proven_backup() {
  save_proven "$@"
  on "$1" "rsync -W --rsync-path='sudo nice ionice -c 2 -n 7 rsync --fsync' $2 h5:$2"
  on h5 "$(check_snapshot "$2")"
}

save_proven() {
  on "$1" "$even
    set -e
    PATH=/opt/etcd/current:\$PATH
    cd /etc/etcd/pki
    export ETCDCTL_ENDPOINTS=$(client_url "$1") ETCDCTL_CACERT=ca.crt ETCDCTL_CERT=server.crt ETCDCTL_KEY=server.key
    (set +e; run_evenly $2.part 0 env GOMAXPROCS=1 GOGC=400 etcdctl snapshot save $2) >/dev/null 2>&1
    $(check_snapshot "$2") &
    revision=\$(etcdutl snapshot status $2 | cut -d , -f 2)
    etcdctl endpoint hashkv --command-timeout=10m --rev \$revision >$2.txt
    etcdctl get '' --from-key --count-only -w fields --rev \$revision >>$2.txt
    wait \$!"
}

if [ "$0" = "${BASH_SOURCE[0]}" ]; then "$@"; fi
