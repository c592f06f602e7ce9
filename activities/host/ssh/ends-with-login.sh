#!/bin/sh
# Defines functions that check whether logind will kill this process.
#
#   in_login          succeeds if the process is in a login session's scope
#   ends_with_login   succeeds if logind will kill it when the session ends
#
# They overwrite $group, $user, $all, $only, $spared, $settings, $name and $value.
# Source: logind.conf(5), KillUserProcesses=, KillOnlyUsers= and KillExcludeUsers=.

in_login() {
  while read -r group; do
    case $group in */session-*.scope) return 0 ;; esac
  done <"/proc/$$/cgroup"
  return 1
} 2>/dev/null
ends_with_login() {
  in_login || return 1
  user=$(id -un) all=no only='' spared=''
  settings=$(loginctl show-session -p KillUserProcesses -p KillOnlyUsers -p KillExcludeUsers) || return 1
  while IFS='=' read -r name value; do
    case $name in KillUserProcesses) all=$value ;; KillOnlyUsers) only=$value ;; KillExcludeUsers) spared=$value ;; esac
  done <<SETTINGS
$settings
SETTINGS
  case " $spared " in *" $user "*) return 1 ;; esac
  [ -z "$only" ] || all=no
  case " $only " in *" $user "*) all=yes ;; esac
  [ "$all" = yes ]
} 2>/dev/null
