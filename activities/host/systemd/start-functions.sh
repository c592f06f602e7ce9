#!/bin/sh
# Helpers for starting a systemd unit. Call `look` first.
#
#   prepare_start                 clears earlier failures and the start limit, and sets `before` to the restarts that do not count
#   await_steady NAME POLLS MOST  returns once the unit was active in POLLS consecutive polls, or after MOST pauses of
#                                 0.2 s; fails if it stops or systemd restarts it

. ./unit-functions.sh

prepare_start() {
  look
  # Stop a crash-looping unit first, so that its earlier restarts are not attributed to this start.
  case $active/$sub in activating/auto-restart*) systemctl stop "$unit" || exit 1 ;; esac
  # An active unit can be at its start limit too: between two crashes, or after several restarts. systemd would then
  # stop it and refuse to start it. Source: systemd.unit(5), `StartLimitBurst`; systemctl(1), `reset-failed`.
  systemctl reset-failed "$unit" 2>/dev/null
  look
  before=$restarts
  [ "$active" = active ] || before=0
}
await_steady() {
  steady=0 waited=0
  while :; do
    look
    [ "$restarts" -le "$before" ] || fail "the service failed after starting, and systemd keeps restarting it ($result)"
    case $active/$sub in
      activating/auto-restart*) fail "the service failed after starting, and systemd keeps restarting it ($result)" ;;
      active/* | reloading/*) steady=$((steady + 1)) ;;
      activating/*) steady=0 ;;
      *) case $job in '' | 0) fail "$1 is not running after being started: $active ($sub), $result" ;; esac ;;
    esac
    if [ "$steady" -ge "$2" ] || [ "$waited" -ge "$3" ]; then break; fi
    sleep 0.2 2>/dev/null || sleep 1
    waited=$((waited + 1))
  done
}
