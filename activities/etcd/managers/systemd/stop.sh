#!/bin/sh
# Stops etcd. Exits with the code of `systemctl stop`.
# Arguments: UNIT, SIGHUP (`yes` or `no`).
#
# After etcd has answered its clients and closed its log and its database, it waits a second for connections of peers that
# it no longer serves. SIGHUP ends that wait, and systemd counts it as a clean end. A process that has one of these files
# open, that never had one, or that is not etcd, gets no such signal.
# A suspended etcd is killed, because systemd would wake it, and it could then give a lost cluster its quorum back.
# Source: etcd 3.4 to 3.7, `Close` in embed/etcd.go; `SuccessExitStatus` in systemd.service(5); `KillSignal` in
# systemd.kill(5).

unit=$1 sighup=$2

pid=$(systemctl show --property=MainPID "$unit")
pid=${pid#*=}
look() {
  case $({ read -r name <"/proc/$pid/comm" && [ "$name" = etcd ] && ls -l "/proc/$pid/fd"; } 2>/dev/null) in
    */member/snap/* | *.wal*) data=open ;;
    *socket:*) data=closed ;;
    *) data=unknown ;;
  esac
}
{ read -r stat <"/proc/$pid/stat"; } 2>/dev/null
case $stat in *' (etcd) T '*) kill -KILL "$pid"; exec systemctl stop "$unit" ;; esac
[ "$sighup" = yes ] || exec systemctl stop "$unit"
look
[ "$data" = open ] || exec systemctl stop "$unit"
systemctl stop "$unit" &
while [ "$data" = open ] && kill -0 $! 2>/dev/null && sleep 0.03 2>/dev/null; do look; done
[ "$data" != closed ] || kill -HUP "$pid" 2>/dev/null
wait $!
