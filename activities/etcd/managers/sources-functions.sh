#!/bin/sh
# Arguments: data directory, configuration file, etcd in binDir or "", service manager, its unit, container or script, and
# the command that succeeds if etcd is fenced. Runs no script with `--version`, because a wrapper may ignore its arguments.
# Source: systemd.exec(5), "Environment Variables in Spawned Processes", for the order of the variables.

. ../config/etcd-process.sh
data=$1 config=$2 program=$3 manager=$4 subject=$5; shift 5
part() { printf '\n\036%s %s\n' "$1" "$2"; }
is_script() { [ "$(dd if="$1" bs=2 count=1 2>/dev/null | tr -d '\000')" = '#!' ]; }
starts() {
  case $1 in /*) ;; *) return 0 ;; esac
  [ -x "$1" ] || part unrunnable "$1"
  if is_script "$1"; then part script "$1"; head -c 65536 "$1"; fi
}
! "$@" >/dev/null 2>&1 || part fenced ''
case $manager in
  systemd)
    seen=$(systemctl show --property=LoadState,NeedDaemonReload,User,Group,DynamicUser,SupplementaryGroups,AmbientCapabilities,RootDirectory,RootImage,BindPaths,BindReadOnlyPaths,ExecStartPre,ExecStart,EnvironmentFiles "$subject") || exit 1
    part properties ''; printf '%s\n' "$seen"
    part words 'the environment of systemd (systemctl show-environment)'
    systemctl show-environment | sed -n 's/^ETCD_/+ETCD_/p'
    part unit "$subject"; systemctl cat "$subject" 2>/dev/null
    printf '%s\n' "$seen" | sed -n 's/^EnvironmentFiles=\(.*\) (ignore_errors=\([a-z]*\))$/\2 \1/p' |
      while read -r optional pattern; do
        for file in $(IFS=; printf '%s\n' $pattern | tr ' ' '?'); do
          if [ -e "$file" ]; then part variables "$file"; head -c 65536 "$file" || exit 1
          else part variables "$file"; [ "$optional" = yes ] || part missing "$file"; fi
        done
      done || exit 1
    first=$(printf '%s\n' "$seen" | sed -n 's/^ExecStart={ path=\([^;]*\) ;.*/\1/p' | head -n 1)
    case $seen in *'RootDirectory=/'* | *'RootImage=/'*) program= ;; *) starts "$first" ;; esac
    case $program/$first in ?*//*/etcd) program=$first ;; esac ;;
  docker)
    part words "the container $subject"
    docker inspect --type container --format '{{range .Args}}-{{.}}{{"\n"}}{{end}}{{range .Config.Env}}+{{.}}{{"\n"}}{{end}}' "$subject" 2>/dev/null |
      grep -e '^-' -e '^+ETCD_' ;;
  supervise) if [ -e "$subject" ]; then part script "$subject"; head -c 65536 "$subject"; else part missing "$subject"; fi ;;
  script) starts "$subject" ;;
esac
if find_etcd "$data"; then
  part process ''; print_settings
  part user "$(awk '$1 == "Uid:" { u = $3 } $1 == "Gid:" { g = $3 }
    $1 == "Groups:" { for (i = 2; i <= NF; i++) all = all "," $i }
    END { print "--reuid=" u, "--regid=" g, "--groups=" g all }' "$process/status")"
  [ ! "$config" -nt "$process" ] || part older ''
  if [ -n "$program" ] && [ "$process/root" -ef / ]; then
    if [ "$manager" = systemd ]; then
      group=$(systemctl show --property=ControlGroup "$subject")
      in_unit=$(grep -cF ":${group#*=}" "$process/cgroup" 2>/dev/null)
      [ ! -e "$process/exe" ] || { [ -n "${group#*=}" ] && [ "$in_unit" != 0 ]; } || part outside "${process##*/}"
    fi
    called=$(tr '\0' '\n' <"$process/cmdline" | head -n 1)
    # A unit may name another program by now. A script is trusted to name the same one.
    case $manager/$called in
      systemd/*) ;;
      *//*) if [ -x "$called" ]; then program=$called; elif [ "$called" = "$program" ] || [ ! -x "$program" ]; then part unrunnable "$called"; fi ;;
    esac
    [ "$process/exe" -ef "$program" ] || { part version ''; "$process/exe" --version 2>/dev/null </dev/null; }
  else part container ''; program=; fi
fi
if [ -x "$program" ] && ! is_script "$program"; then part program "$program"; "$program" --version 2>/dev/null </dev/null; fi
exit 0
