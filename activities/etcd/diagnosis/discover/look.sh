#!/bin/sh
# Finds etcd and API server processes, and any service that might start etcd.
#
# Services are systemd units, static pods, Docker containers and service directories. Process names come from
# /proc/PID/comm, which can be read without spawning a process.
# Sources: proc(5); kubelet's KubeletConfiguration, `staticPodPath`; the data directories of k3s and RKE2 in their docs.
#
# Arguments: none
# Output: sections, as described in look-functions.sh.

. ./look-functions.sh
part addresses
{ hostname -I || ip -o addr show | awk '{ sub("/.*", "", $4); print $4 }'; } 2>/dev/null | tr ' ' '\n'

units=
for process in /proc/[0-9]*; do
  read -r name <"$process/comm" || continue
  case $name in etcd | kube-apiserver | k3s-server | rke2) ;; *) continue ;; esac
  [ -n "$(head -c 1 "$process/cmdline" | tr '\000' ' ')" ] || continue
  part "process $(basename "$process") $name"
  directory=$(readlink "$process/cwd")
  echo "directory=$directory"
  # shellcheck disable=SC3013 # dash, bash and busybox have -ef, and POSIX has it since 2024.
  if [ -e "$process/root/." ] && ! [ "$process/root/." -ef /. ]; then echo container=yes; fi
  parent=$(sed -n 's/^PPid:[^0-9]*//p' "$process/status")
  [ "$(cat "/proc/$parent/comm")" != supervise ] || echo "supervised=$(readlink "/proc/$parent/cwd")"
  sed 's/^/group=/' "$process/cgroup"
  part "words $(basename "$process")"
  tr '\n\000' ' \n' <"$process/cmdline"
  part "variables $(basename "$process")"
  tr '\n\000' ' \n' <"$process/environ" | grep '^ETCD_'
  # With another data-dir, only the open database tells where k3s or RKE2 keeps etcd.
  # shellcheck disable=SC2012 # Only the targets of the links are read.
  ls -l "$process/fd" | sed -n 's|.* -> \(/.*/server/db/etcd\)/member/snap/db$|\1/config|p' |
    while IFS= read -r path; do file rancher "$path"; done
  units="$units $(sed -n 's|.*/\([^/]*\.service\)\(/.*\)\{0,1\}$|\1|p' "$process/cgroup" | head -n 1)"
done 2>/dev/null

if [ -d /run/systemd/system ]; then
  for directory in /etc/systemd/system /run/systemd/system /usr/local/lib/systemd/system /usr/lib/systemd/system /lib/systemd/system; do
    units="$units $(grep -lsE '/etcd|etcd( |$)|kube-apiserver' "$directory"/*.service | sed 's|.*/||')"
  done
  # shellcheck disable=SC2086 # The list is split into unit names.
  for unit in $(printf '%s\n' $units | sort -u); do
    case $unit in *@.service | docker.service | containerd.service | kubelet.service | ssh*) continue ;; esac
    part "unit $unit"
    shown=$(systemctl show --property=FragmentPath,DropInPaths,EnvironmentFiles "$unit" 2>/dev/null)
    printf '%s\n' "$shown"
    printf '%s\n' "$shown" | sed -n 's/^EnvironmentFiles=//p' | sed 's/ (ignore_errors=[a-z]*)$//' |
      while IFS= read -r path; do file file "$path"; done
    for path in $(printf '%s\n' "$shown" | sed -n 's/^\(FragmentPath\|DropInPaths\)=//p'); do file file "$path"; done
  done
fi

if command -v docker >/dev/null 2>&1 && [ -S /run/docker.sock ]; then
  if containers=$(docker ps --all --quiet 2>/dev/null); then
    # shellcheck disable=SC2086 # The list is split into IDs.
    [ -z "$containers" ] || docker inspect --type container --format '{{"\n\001"}}container {{.Name}}
id={{.Id}}
path={{.Path}}{{range .Args}}
word={{.}}{{end}}{{range .Config.Env}}
variable={{.}}{{end}}{{range .Mounts}}
mount={{.Source}}{{"\t"}}{{.Destination}}{{end}}
compose={{index .Config.Labels "com.docker.compose.project.config_files"}}' $containers | sed '/^variable=/{/^variable=ETCD_/!d;}'
  else part 'unread the Docker containers'; fi
fi

pods=$(sed -n "s/^staticPodPath: *//p" /var/lib/kubelet/config.yaml 2>/dev/null | tr -d "\"'")
pods=${pods:-/etc/kubernetes/manifests}
if [ -d "$pods" ] && ! [ -r "$pods" ]; then part "unread $pods"; fi
for path in "$pods"/* /var/lib/rancher/rke2/agent/pod-manifests/*; do
  if [ ! -r "$path" ] || grep -qs etcd "$path"; then file manifest "$path"; fi
done
for path in /etc/service/*/run /service/*/run /var/service/*/run; do
  if grep -qs etcd "$path"; then file run "$path"; fi
done
for path in /var/lib/rancher/k3s/server/db/etcd/config /var/lib/rancher/rke2/server/db/etcd/config; do file rancher "$path"; done

# Print only section and server lines, because the rest may contain passwords.
for path in /etc/haproxy/haproxy.cfg /etc/haproxy/conf.d/*.cfg; do
  [ -r "$path" ] || continue
  part "haproxy $path"
  grep -E '^[[:space:]]*(backend|listen|frontend|defaults|global|server)[[:space:]]' "$path"
done

part programs
for path in $usual_places; do
  if [ -x "$path/etcdctl" ]; then printf '%s\n' "$path"; fi
done
exit 0
