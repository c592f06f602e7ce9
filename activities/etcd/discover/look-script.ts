import { shellScript } from '../../common/shell-script.ts'

/**
 * The scripts that look at a host. They only read. Their output has parts: a line with \x01 and the name of the part,
 * then its text. `host-look.ts` reads it.
 */

/** The usual directories of etcd's programs. By default, only root can write to them. */
const usualPlaces = '/opt/etcd/current /opt/etcd/bin /opt/etcd /usr/local/bin /usr/bin /opt/bin'

const functions = shellScript('etcd/discover/look-functions.sh')

/** Who logged in, and whether that user may become root. */
export const loginScript = String.raw`${functions}
part login
echo "id=$(id -u)"
echo "user=$(id -un)"
echo "home=$HOME"
echo "name=$(uname -n)"
echo "system=$(uname -s)"
if command -v sudo >/dev/null 2>&1 && sudo -n true >/dev/null 2>&1; then echo sudo=yes; fi
if [ -d /var/lib/quorate ] && [ -w /var/lib/quorate ]; then echo work=yes; fi
exit 0
`

/**
 * Finds the processes of etcd and of API servers, and everything that may start etcd: systemd units, static pods, Docker
 * containers and service directories. Process names come from /proc/PID/comm, because reading it starts no program.
 * Sources: proc(5); kubelet's KubeletConfiguration, `staticPodPath`; the data directories of k3s and RKE2 in their docs.
 */
export const lookScript = String.raw`${functions}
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
  if [ -e "$process/root/." ] && ! [ "$process/root/." -ef /. ]; then echo container=yes; fi
  parent=$(sed -n 's/^PPid:[^0-9]*//p' "$process/status")
  [ "$(cat "/proc/$parent/comm")" != supervise ] || echo "supervised=$(readlink "/proc/$parent/cwd")"
  sed 's/^/group=/' "$process/cgroup"
  part "words $(basename "$process")"
  tr '\n\000' ' \n' <"$process/cmdline"
  part "variables $(basename "$process")"
  tr '\n\000' ' \n' <"$process/environ" | grep '^ETCD_'
  units="$units $(sed -n 's|.*/\([^/]*\.service\)\(/.*\)\{0,1\}$|\1|p' "$process/cgroup" | head -n 1)"
done 2>/dev/null

if [ -d /run/systemd/system ]; then
  for directory in /etc/systemd/system /run/systemd/system /usr/local/lib/systemd/system /usr/lib/systemd/system /lib/systemd/system; do
    units="$units $(grep -lsE '/etcd|etcd( |$)|kube-apiserver' "$directory"/*.service | sed 's|.*/||')"
  done
  for unit in $(printf '%s\n' $units | sort -u); do
    case $unit in *@.service | docker.service | containerd.service | kubelet.service | ssh*) continue ;; esac
    part "unit $unit"
    shown=$(systemctl show --property=LoadState,ActiveState,FragmentPath,DropInPaths,EnvironmentFiles "$unit" 2>/dev/null)
    printf '%s\n' "$shown"
    printf '%s\n' "$shown" | sed -n 's/^EnvironmentFiles=//p' | sed 's/ (ignore_errors=[a-z]*)$//' |
      while IFS= read -r path; do file file "$path"; done
    for path in $(printf '%s\n' "$shown" | sed -n 's/^\(FragmentPath\|DropInPaths\)=//p'); do file file "$path"; done
  done
fi

if command -v docker >/dev/null 2>&1 && [ -S /run/docker.sock ]; then
  if containers=$(docker ps --all --quiet 2>/dev/null); then
    [ -z "$containers" ] || docker inspect --type container --format '{{"\n\001"}}container {{.Name}}
id={{.Id}}
path={{.Path}}
state={{.State.Status}}{{range .Args}}
word={{.}}{{end}}{{range .Config.Env}}
variable={{.}}{{end}}{{range .Mounts}}
mount={{.Source}}{{"\t"}}{{.Destination}}{{end}}
compose={{index .Config.Labels "com.docker.compose.project.config_files"}}' $containers | sed '/^variable=/{/^variable=ETCD_/!d;}'
  else part 'unread the containers of docker'; fi
fi

pods=$(sed -n "s/^staticPodPath: *//p" /var/lib/kubelet/config.yaml 2>/dev/null | tr -d "\"'")
pods=${'$'}{pods:-/etc/kubernetes/manifests}
if [ -d "$pods" ] && ! [ -r "$pods" ]; then part "unread $pods"; fi
for path in "$pods"/* /var/lib/rancher/rke2/agent/pod-manifests/*; do
  if [ ! -r "$path" ] || grep -qs etcd "$path"; then file manifest "$path"; fi
done
for path in /etc/service/*/run /service/*/run /var/service/*/run; do
  if grep -qs etcd "$path"; then file run "$path"; fi
done
for path in /var/lib/rancher/k3s/server/db/etcd/config /var/lib/rancher/rke2/server/db/etcd/config; do file rancher "$path"; done

# Only the lines that name servers: the rest may have passwords.
for path in /etc/haproxy/haproxy.cfg /etc/haproxy/conf.d/*.cfg; do
  [ -r "$path" ] || continue
  part "haproxy $path"
  grep -E '^[[:space:]]*(backend|listen|frontend|defaults|global|server)[[:space:]]' "$path"
done

part programs
for path in ${usualPlaces}; do
  if [ -x "$path/etcdctl" ]; then printf '%s\n' "$path"; fi
done
exit 0
`

export const moreScript = shellScript('etcd/discover/look-more.sh')

/**
 * Asks a member for the membership, with the certificate that its etcd itself uses and by a program that the host has:
 * etcdctl, or else curl. The path `/members` of the peer URL is how etcd itself asks when it joins, and it needs no
 * quorum. This may run as root, so it starts no program from a directory or container that a process names: any user can
 * call a process `etcd`.
 * Arguments: client URL, peer URL, then authority, certificate and key for clients, then those for peers.
 * Source: etcd 3.4 to 3.7, `membersPath` in etcdserver/api/etcdhttp/peer.go; `servePeers` in embed/etcd.go, by which
 * HTTP/2 on the peer port is only for gRPC.
 */
export const membersScript = String.raw`${functions}
client=$1 peer=$2 ca=$3 cert=$4 key=$5 peer_ca=$6 peer_cert=$7 peer_key=$8
for directory in ${usualPlaces}; do
  etcdctl=$directory/etcdctl
  [ -x "$etcdctl" ] && [ -n "$client" ] || continue
  for pair in "$cert|$key" "$peer_cert|$peer_key"; do
    answer=$(env -i "PATH=$PATH" ETCDCTL_API=3 "$etcdctl" "--endpoints=$client" --dial-timeout=3s --command-timeout=5s \
      ${'$'}{ca:+"--cacert=$ca"} ${'$'}{ca:+"--cert=${'$'}{pair%|*}"} ${'$'}{ca:+"--key=${'$'}{pair#*|}"} member list 2>/dev/null </dev/null) || continue
    part lines
    printf '%s\n' "$answer"
    exit 0
  done
done
if command -v curl >/dev/null 2>&1 && [ -n "$peer" ]; then
  answer=$(curl --http1.1 --silent --fail --max-time 5 ${'$'}{peer_ca:+--cacert "$peer_ca"} ${'$'}{peer_cert:+--cert "$peer_cert"} \
    ${'$'}{peer_key:+--key "$peer_key"} "$peer/members" </dev/null) && { part json; printf '%s\n' "$answer"; }
fi
exit 0
`
