#!/bin/sh
# Adds the users and the settings of all lab hosts to a new root file system. It is a hook of mmdebstrap.
#
# The cached file system has a hash of this file in its name, so each change creates it again.
#
# Arguments: ROOT ETCD_ID OPS_ID
#   ROOT             the directory of the file system
#   ETCD_ID OPS_ID   the IDs of the users etcd and ops

set -e
root=$1 etcd_id=$2 ops_id=$3
in_root() { chroot "$root" "$@"; }
# Debian's package of etcd creates the user with another ID.
! in_root id etcd >/dev/null 2>&1 || in_root userdel etcd
in_root groupdel etcd 2>/dev/null || true
in_root groupadd --system --gid "$etcd_id" etcd
in_root useradd --system --uid "$etcd_id" --gid etcd --home-dir /var/lib/etcd --shell /usr/sbin/nologin etcd
in_root useradd --uid "$ops_id" --create-home --shell /bin/bash ops
install -d -m 0700 -o "$etcd_id" -g "$etcd_id" "$root/var/lib/etcd"
echo 'ops ALL=(ALL) NOPASSWD:ALL' >"$root/etc/sudoers.d/ops"
# Each would start programs of its own with every command.
echo 'Defaults !pam_acct_mgmt, !pam_session, !pam_setcred' >>"$root/etc/sudoers.d/ops"
chmod 0440 "$root/etc/sudoers.d/ops"
printf 'PasswordAuthentication no\nUseDNS no\nMaxStartups 200\nMaxSessions 200\n' >"$root/etc/ssh/sshd_config.d/lab.conf"
rm -f "$root"/etc/ssh/ssh_host_*
# Logins without a session of logind are faster.
in_root pam-auth-update --package --remove systemd
in_root systemctl disable haproxy.service docker.service docker.socket containerd.service
in_root systemctl mask systemd-firstboot.service systemd-udevd.service console-getty.service ldconfig.service
in_root systemctl mask systemd-journal-flush.service systemd-pcrlock-make-policy.service
in_root systemctl mask apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer e2scrub_all.timer fstrim.timer
# They look for disks, consoles and modules that no lab host has, at every daemon-reload anew.
rm "$root"/usr/lib/systemd/system-generators/*
# Small hosts of one processor: programs in Go spend less on sharing the work out.
install -d "$root/etc/systemd/system.conf.d"
printf '[Manager]\nDefaultEnvironment=GOMAXPROCS=1\n' >"$root/etc/systemd/system.conf.d/lab.conf"
in_root systemctl enable systemd-networkd.service systemd-networkd-wait-online.service ssh.service
rm -rf "${root:?}"/var/lib/apt/* "$root"/var/cache/apt/* "$root"/usr/share/doc "$root"/usr/share/man "$root"/usr/share/locale
