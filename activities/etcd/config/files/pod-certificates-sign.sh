#!/bin/sh
# Generates a node's etcd certificates with kubeadm and prints them, with their keys, as a base64-encoded tar archive.
# Arguments: DIRECTORY of the CA, name of the NODE, its IP address, its ADDRESS in the inventory; then ALGORITHM,
# VALIDITY, SERVER-NAMES and PEER-NAMES from `readProfileWords`.
#
# Starts from kubeadm's default configuration, which is always in a format that the installed version can read.
# Source: kubeadm, `GetEtcdAltNames` in app/util/pkiutil, and `kubeadm init phase certs --help`.

directory=$1 node=$2 ip=$3 address=$4 algorithm=$5 validity=$6 server_names=$7 peer_names=$8
# Installers put kubeadm in /usr/local, which is not in sudo's `secure_path` on RHEL.
PATH=$PATH:/usr/local/sbin:/usr/local/bin

umask 077
work=$(mktemp -d) && mkdir "$work/etcd" || exit 1
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
ln -s "$directory/ca.crt" "$directory/ca.key" "$work/etcd/" || exit 1
kubeadm config print init-defaults | sed "
  s|^  advertiseAddress: .*|  advertiseAddress: $ip|
  s|^  name: .*|  name: $node|
  s|^certificatesDir: .*|certificatesDir: $work|
  s|^encryptionAlgorithm: .*|${algorithm:+encryptionAlgorithm: $algorithm}|
  s|^certificateValidityPeriod: .*|${validity:+certificateValidityPeriod: $validity}|
  s|^    dataDir: .*|&\\
    serverCertSANs: [\"$address\"${server_names}]\\
    peerCertSANs: [\"$address\"${peer_names}]|" >"$work/config"
for one in server peer healthcheck-client; do
  said=$(kubeadm init phase certs "etcd-$one" --config "$work/config" 2>&1) || { printf '%s\n' "$said" | tail -n 2 >&2; exit 1; }
done
cd "$work/etcd" && tar -ch ca.crt server.* peer.* healthcheck-client.* | base64
