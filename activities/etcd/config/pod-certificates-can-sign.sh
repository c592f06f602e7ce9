#!/bin/sh
# Succeeds if the host has kubeadm, and the authority of etcd with its key.
# Arguments: DIRECTORY of the authority.

directory=$1
# Installers put kubeadm into /usr/local, which the `secure_path` of sudo lacks on RHEL.
PATH=$PATH:/usr/local/sbin:/usr/local/bin

[ -r "$directory/ca.key" ] && [ -r "$directory/ca.crt" ] && command -v kubeadm >/dev/null
