#!/bin/sh
# Helpers for any systemd unit. Expects `unit`.
#
#   fail TEXT      prints the text to stderr and exits with 91
#   look           sets `load`, `active`, `sub`, `restarts`, `job`, `result`, `file`, `type` and `dropins` from the unit
#   missing        fails with a "unit not found" error
# shellcheck disable=SC2034 # The including scripts read the variables.

: "${unit:?}"
fail() { echo "$1" >&2; exit 91; }
look() {
  load='' active='' sub='' restarts=0 job='' result='' file='' type='' dropins=''
  seen=$(systemctl show --property=LoadState,ActiveState,SubState,NRestarts,Job,Result,UnitFileState,Type,DropInPaths "$unit") || exit 1
  while IFS='=' read -r name value; do
    case $name in
      LoadState) load=$value ;; ActiveState) active=$value ;; SubState) sub=$value ;; Result) result=$value ;;
      NRestarts) restarts=$value ;; Job) job=$value ;; UnitFileState) file=$value ;;
      Type) type=$value ;; DropInPaths) dropins=$value ;;
    esac
  done <<SEEN
$seen
SEEN
}
missing() { fail "systemd unit $unit not found"; }
