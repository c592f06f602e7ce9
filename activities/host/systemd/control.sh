#!/bin/sh
# Starts, stops, restarts or reloads a unit, and checks the result. On failure, prints the reason to stderr.
# Arguments: UNIT, VERB, POLLS (for how many polls the unit must stay active).
# Output: the time in seconds since the epoch, and the unit's state before the change.
#
# Source: systemctl(1), which waits for the job; org.freedesktop.systemd1(5), `NeedDaemonReload`.

unit=$1 verb=$2 polls=$3
. ./start-functions.sh

# The caller reads the journal after a failure.
trap '[ $? -eq 0 ] || journalctl --sync 2>/dev/null' EXIT
look
echo "$(date +%s.%N) $active"
[ "$(systemctl show --property=NeedDaemonReload "$unit")" != NeedDaemonReload=yes ] || systemctl daemon-reload || exit 1
case $verb in start | restart) prepare_start ;; esac
systemctl "$verb" "$unit" || exit 1
look
if [ "$verb" = stop ]; then
  case $active in inactive | failed) exit 0 ;; *) fail "it is $active again, so something else starts it" ;; esac
fi
# A oneshot service is inactive again once it has succeeded.
[ "$type" != oneshot ] || exit 0
before=$restarts
await_steady it "$polls" $((polls + 100))
[ "$steady" -ge "$polls" ] || fail "it does not stay active: $active ($sub)"
