#!/bin/sh
# Stops etcd. Exits with the code of `systemctl stop`.
# Arguments: UNIT, SIGHUP (`yes`, `no` or `at-once`).
#
# After finishing client requests and closing its WAL and database, etcd waits one second for peer connections that it
# no longer serves. SIGHUP cuts that wait short, and systemd treats the result as a clean exit. The signal is not sent
# if the process still has its WAL or database open, never opened them, or is not etcd.
# With `at-once`, the signal is sent immediately. A member without a leader would otherwise wait several seconds for
# requests that it can never finish, and it has no writes left to flush.
# A suspended etcd is killed, because systemd would resume it, which could restore quorum to a cluster considered lost.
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
[ "$sighup" != no ] || exec systemctl stop "$unit"
look
[ "$data" = open ] || exec systemctl stop "$unit"
if [ "$sighup" = at-once ]; then
  # Queue the stop first, so that systemd does not restart etcd.
  systemctl stop --no-block "$unit" && kill -HUP "$pid" 2>/dev/null
  exec systemctl stop "$unit"
fi
systemctl stop "$unit" &
while [ "$data" = open ] && kill -0 $! 2>/dev/null && sleep 0.03 2>/dev/null; do look; done
[ "$data" != closed ] || kill -HUP "$pid" 2>/dev/null
wait $!
