#!/bin/sh
# Asks a member for the membership, with etcdctl or else curl, and with the certificates that its etcd uses.
#
# etcd itself asks the path `/members` of the peer URL when it joins, and that needs no quorum. This script may run as
# root, and any user can call a process `etcd`. So it starts no program from a directory or container that a process names.
# Source: etcd 3.4 to 3.7, `membersPath` in etcdserver/api/etcdhttp/peer.go; `servePeers` in embed/etcd.go, by which
# HTTP/2 on the peer port is only for gRPC.
#
# Arguments: CLIENT PEER CA CERT KEY PEER_CA PEER_CERT PEER_KEY; each may be ""
#   CLIENT PEER                  the member's URLs
#   CA CERT KEY                  its files for clients
#   PEER_CA PEER_CERT PEER_KEY   its files for peers
# Output: the part `lines` from etcdctl, the part `json` from curl, or nothing.

. ./look-functions.sh
client=$1 peer=$2 ca=$3 cert=$4 key=$5 peer_ca=$6 peer_cert=$7 peer_key=$8
for directory in $usual_places; do
  etcdctl=$directory/etcdctl
  if [ ! -x "$etcdctl" ] || [ -z "$client" ]; then continue; fi
  for pair in "$cert|$key" "$peer_cert|$peer_key"; do
    answer=$(env -i "PATH=$PATH" ETCDCTL_API=3 "$etcdctl" "--endpoints=$client" --dial-timeout=3s --command-timeout=5s \
      ${ca:+"--cacert=$ca"} ${ca:+"--cert=${pair%|*}"} ${ca:+"--key=${pair#*|}"} member list 2>/dev/null </dev/null) || continue
    part lines
    printf '%s\n' "$answer"
    exit 0
  done
done
if command -v curl >/dev/null 2>&1 && [ -n "$peer" ]; then
  answer=$(curl --http1.1 --silent --fail --max-time 5 ${peer_ca:+--cacert "$peer_ca"} ${peer_cert:+--cert "$peer_cert"} \
    ${peer_key:+--key "$peer_key"} "$peer/members" </dev/null) && { part json; printf '%s\n' "$answer"; }
fi
exit 0
