#!/bin/sh
# Boots a host with systemd-nspawn.
#
# The script needs its own mount namespace, so that the mounts disappear with the host's last process.
# systemd-nspawn runs without D-Bus and machined, so the machine itself does not need systemd.
#
# Arguments: MACHINE HOST BRIDGE LAYERS SYSTEM MOUNT SYSTEM_DISK DISK ETCD_DISK GROUP…
#   MACHINE HOST        the systemd-nspawn machine name and the host name
#   BRIDGE              the network bridge of the lab
#   LAYERS              the read-only layers of the overlay
#   SYSTEM              the directory to mount SYSTEM_DISK on
#   MOUNT               the directory to mount the overlay on
#   SYSTEM_DISK         the disk image with the upper layer of the overlay
#   DISK                the disk image for /var/lib
#   ETCD_DISK           the disk image for /var/lib/etcd, if that file exists
#   GROUP               the directory of a control group to join

set -eu
machine=$1 host=$2 bridge=$3 layers=$4 system=$5 mount=$6 system_disk=$7 disk=$8 etcd_disk=$9
shift 9
# A power cut should lose as much as it can. By default, ext4 commits its journal every 5 s, and flushes a file that
# replaces another one. Source: ext4(5), `commit` and `auto_da_alloc`.
options=loop,commit=600,noauto_da_alloc,noinit_itable
mount -o "$options" "$system_disk" "$system"
mkdir -p "$system/work"
mount -t overlay overlay -o "lowerdir=$layers,upperdir=$system/upper,workdir=$system/work" "$mount"
mount -o "$options" "$disk" "$mount/var/lib"
if [ -e "$etcd_disk" ]; then
  data=$mount/var/lib/etcd
  owner=$(stat -c %u:%g "$data")
  mount -o "$options" "$etcd_disk" "$data"
  chown "$owner" "$data"
  chmod 700 "$data"
fi
cd /
# shellcheck disable=SC2016 # The inner shell expands these variables.
in_groups='while [ "$1" != -- ]; do echo $$ >"$1/cgroup.procs"; shift; done; shift; exec "$@"'
while :; do
  code=0
  sh -ec "$in_groups" boot "$@" -- env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 \
    systemd-nspawn --quiet --boot --directory="$mount" --machine="$machine" --hostname="$host" --network-bridge="$bridge" \
    --register=no --keep-unit --console=pipe --link-journal=no --system-call-filter='@keyring bpf' || code=$?
  # Exit code 133 means that the host requested a reboot. Source: systemd-nspawn(1), "Exit status".
  [ "$code" -eq 133 ] || exit "$code"
  # A reboot flushes the disks, although they stay mounted here.
  for place in "$system" "$mount/var/lib" "$mount/var/lib/etcd"; do [ ! -e "$place" ] || sync -f "$place"; done
  for group; do find "$group" -depth -type d -delete && mkdir "$group"; done
done
