#!/bin/sh
# Queries a member for the member list, using the member's own certificates. Tries etcdctl first, then curl.
#
# The `/members` path on the peer URL works without quorum. etcd itself queries this path when it joins a cluster.
# This script may run as root, and any user can name a process `etcd`. The script therefore never runs a binary from a
# directory or container that was found by inspecting a process.
# Source: etcd 3.4 to 3.7, `membersPath` in etcdserver/api/etcdhttp/peer.go; `servePeers` in embed/etcd.go, which shows
# that HTTP/2 on the peer port is only for gRPC.
#
# Arguments: CLIENT PEER CA CERT KEY PEER_CA PEER_CERT PEER_KEY; each may be ""
#   CLIENT PEER                  the member's URLs
#   CA CERT KEY                  its client TLS files
#   PEER_CA PEER_CERT PEER_KEY   its peer TLS files
# Output: a `lines` section from etcdctl, a `json` section from curl, or nothing.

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
