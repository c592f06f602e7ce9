#!/bin/sh
# Imports image archives with the hosts' containerd, and saves a snapshot of a new etcd.
#
# containerd keeps each layer only unpacked, which halves the disks of the hosts. The script needs namespaces of its own
# for mounts, network and processes.
#
# Arguments: ROOT OUT ETCD ETCDCTL
#   ROOT           the root file system of the hosts
#   OUT            the directory with archives/*.tar; it gets containerd/ and empty.db
#   ETCD ETCDCTL   the paths of the programs

set -eu
root=$1 out=$2 etcd=$3 etcdctl=$4
ip link set lo up
mount -t tmpfs -o mode=755 tmpfs /mnt
mkdir /mnt/upper /mnt/work /mnt/root "$out/containerd"
mount -t overlay overlay -o "lowerdir=$root,upperdir=/mnt/upper,workdir=/mnt/work" /mnt/root
mount -t proc proc /mnt/root/proc
mount --rbind /dev /mnt/root/dev
mount -t tmpfs tmpfs /mnt/root/run
mkdir -p /mnt/root/var/lib/containerd
mount --bind "$out/containerd" /mnt/root/var/lib/containerd
cat >/mnt/root/etc/containerd/config.toml <<END
version = 2
disabled_plugins = ["io.containerd.grpc.v1.cri"]
[plugins."io.containerd.internal.v1.opt"]
  path = "/var/lib/containerd/opt"
END
until_done() {
  waited=0
  until "$@" >/dev/null 2>&1; do
    [ "$waited" -lt 600 ] || { "$@" >&2; exit 1; }
    waited=$((waited + 1))
    sleep 0.1
  done
}
chroot /mnt/root containerd >/mnt/containerd.log 2>&1 &
containerd=$!
"$etcd" --data-dir /mnt/etcd >/mnt/etcd.log 2>&1 &
until_done chroot /mnt/root ctr version
for archive in "$out"/archives/*.tar; do
  chroot /mnt/root ctr --namespace k8s.io images import --discard-unpacked-layers - <"$archive"
done
until_done env ETCDCTL_API=3 "$etcdctl" snapshot save "$out/empty.db"
kill "$containerd"
wait "$containerd" || true
