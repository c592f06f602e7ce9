#!/bin/sh
# Prints what systemd would start, and details of the running etcd.
# Arguments: UNIT, then the arguments listed in ../sources-functions.sh.
#
# Source: systemd.exec(5), "Environment Variables in Spawned Processes", for the order of the variables.

unit=$1
. ../sources-functions.sh

seen=$(systemctl show --property=Type,NotifyAccess,SubState,MainPID,ControlGroup,TimeoutStartUSec,LoadState,NeedDaemonReload,User,Group,DynamicUser,SupplementaryGroups,AmbientCapabilities,RootDirectory,RootImage,BindPaths,BindReadOnlyPaths,ExecStartPre,ExecStart,EnvironmentFiles "$unit") || exit 1
part properties ''; printf '%s\n' "$seen"
part words 'the environment of systemd (systemctl show-environment)'
systemctl show-environment | sed -n 's/^ETCD_/+ETCD_/p'
part unit "$unit"; systemctl cat "$unit" 2>/dev/null
printf '%s\n' "$seen" | sed -n 's/^EnvironmentFiles=\(.*\) (ignore_errors=\([a-z]*\))$/\2 \1/p' |
  while read -r optional pattern; do
    # shellcheck disable=SC2086 # The pattern may have wildcards.
    for file in $(IFS=; printf '%s\n' $pattern | tr ' ' '?'); do
      if [ -e "$file" ]; then part variables "$file"; cat "$file" || exit 1
      else part variables "$file"; [ "$optional" = yes ] || part missing "$file"; fi
    done
  done || exit 1
first=$(printf '%s\n' "$seen" | sed -n 's/^ExecStart={ path=\([^;]*\) ;.*/\1/p' | head -n 1)
case $seen in *'RootDirectory=/'* | *'RootImage=/'*) program= ;; *) report_start "$first" ;; esac
case $program/$first in ?*//*/etcd) program=$first ;; esac
is_in() { [ -n "${1#*=}" ] && [ "$(grep -cF ":${1#*=}" "$process/cgroup" 2>/dev/null)" != 0 ]; }
# The unit may now specify a different binary, so the command line of the running process is ignored.
if report_process; then
  # A unit has no control group between two restarts, and systemd may have started etcd since it was asked.
  if ! is_in "$(printf '%s\n' "$seen" | grep '^ControlGroup=')"; then
    group=$(systemctl show --property=ControlGroup "$unit") || exit 1
    is_in "$group" || [ ! -e "$process/exe" ] || part outside "${process##*/}"
  fi
  report_other_version
fi
report_program
exit 0
