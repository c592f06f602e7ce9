#!/bin/sh
# Helpers for etcd's systemd unit. Expects `unit`. Sets `fence` to the path of the drop-in, and `dir` to its directory.
#
#   fenced         true if the fence exists, even if it is damaged, or the unit is masked; calls `look`
#   is_damaged     true if the fence exists but lacks its assertion, so that it blocks nothing
#   reads_fence    true if systemd has loaded the fence; calls `look`
# shellcheck disable=SC2034 # The including scripts read the variables.

. ../../../../host/systemd/unit-functions.sh
dir=/etc/systemd/system/${unit:?}.d
fence=$dir/90-quorate-fence.conf
assertion=AssertPathExists=/etcd-is-fenced-here/see/90-quorate-fence.conf
is_damaged() { [ -r "$fence" ] && ! { grep -qxF '[Unit]' "$fence" && grep -qxF "$assertion" "$fence"; }; }
fenced() { look; [ -e "$fence" ] || [ "$load" = masked ]; }
# Most commands that change units make systemd reload all units.
reads_fence() { look; case $dropins in *90-quorate-fence.conf*) return 0 ;; *) return 1 ;; esac; }
