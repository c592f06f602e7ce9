#!/bin/sh
# Makes the data directory a mount point and redirects an alternate port to etcd. Both persist across reboots.
#
# The directory is bind-mounted onto itself, so a member can keep running. Renames into or out of the mount fail.
#
# Arguments: SIDE_PORT CLIENT_PORT

set -e
side_port=$1 client_port=$2
install -d -m 700 -o etcd -g etcd /var/lib/etcd
install -d -m 700 /var/lib/etcd/lost+found
cat >/etc/side-port.nft <<RULES
table inet side {
  chain prerouting {
    type nat hook prerouting priority dstnat;
    tcp dport $side_port redirect to :$client_port
  }
}
RULES
cat >/etc/systemd/system/seal.service <<UNIT
[Unit]
Before=etcd.service ssh.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=mount --bind /var/lib/etcd /var/lib/etcd
ExecStart=nft -f /etc/side-port.nft
[Install]
WantedBy=multi-user.target
UNIT
systemctl --quiet enable --now seal.service
sync -f /etc /var/lib
mountpoint -q /var/lib/etcd
