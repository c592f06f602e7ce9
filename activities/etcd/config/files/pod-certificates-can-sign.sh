#!/bin/sh
# Succeeds if the host has kubeadm and the etcd CA certificate and key.
# Arguments: DIRECTORY of the CA.

directory=$1
# Installers put kubeadm in /usr/local, which is not in sudo's `secure_path` on RHEL.
PATH=$PATH:/usr/local/sbin:/usr/local/bin

[ -r "$directory/ca.key" ] && [ -r "$directory/ca.crt" ] && command -v kubeadm >/dev/null
