#!/bin/sh
# Prints the state of a unit as NAME=VALUE lines. Exits with 3 if systemd does not manage the host.
# Arguments: UNIT.
#
# Source: sd_booted(3). Unlike UnitFileState, `is-enabled` also knows about SysV init scripts.

[ -d /run/systemd/system ] || exit 3
systemctl show --property=LoadState,ActiveState,SubState,Result,NRestarts,CanReload,Job "$1" || exit 1
echo "IsEnabled=$(systemctl is-enabled "$1" 2>/dev/null)"
