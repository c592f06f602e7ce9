#!/bin/sh
# Helpers for a systemd unit. Expects `unit`. Sets `fence` to the path of the drop-in, and `dir` to its directory.
#
#   fail TEXT      prints the text to stderr and exits with 91
#   look           sets `load`, `active`, `sub`, `restarts`, `job`, `result`, `file`, `type` and `dropins` from the unit
#   missing        fails with a "unit not found" error
#   fenced         true if the fence exists, even if it is damaged, or the unit is masked; calls `look`
#   is_damaged     true if the fence exists but lacks its assertion, so that it blocks nothing
#   reads_fence    true if systemd has loaded the fence; calls `look`
# shellcheck disable=SC2034 # The including scripts read the variables.

dir=/etc/systemd/system/${unit:?}.d
fence=$dir/90-quorate-fence.conf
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
assertion=AssertPathExists=/etcd-is-fenced-here/see/90-quorate-fence.conf
is_damaged() { [ -r "$fence" ] && ! { grep -qxF '[Unit]' "$fence" && grep -qxF "$assertion" "$fence"; }; }
fenced() { look; [ -e "$fence" ] || [ "$load" = masked ]; }
# Most commands that change units make systemd reload all units.
reads_fence() { look; case $dropins in *90-quorate-fence.conf*) return 0 ;; *) return 1 ;; esac; }
