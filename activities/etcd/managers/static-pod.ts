import type { EtcdLayout, StaticPodService } from '../../../dsl/inventory/inventory.ts'
import { readTextOnHost } from '../../host/inspect/text-on-host.ts'
import { manifestFunctions } from '../config/manifest-place.ts'
import { isManifest, notWritten } from '../config/static-pod.ts'
import { type Answer, unknown, unlessProblems } from '../../common/answer.ts'
import { attempt, RefusedError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { podEnd } from './pod-end.ts'
import type { ServiceManager } from './service-manager.ts'

/**
 * Runs etcd as a static pod. etcd stops when its manifest leaves the kubelet's folder, and starts when it is back. The
 * fence is a directory in the place of the manifest: the kubelet skips it, a copied manifest ends up inside it, and
 * kubeadm refuses to join or upgrade a host that has it.
 * Source: kubernetes, pkg/kubelet/config/file.go, `extractFromDir`; kubeadm, preflight check `FileAvailableCheck`.
 *
 * The process itself tells whether etcd runs. A stopped kubelet leaves its containers running, and not every host has a
 * program that lists them.
 */
export function staticPod({ manifest }: StaticPodService): ServiceManager {
  const run = (text: string) => command(manifest, text)
  return {
    start: run(startScript),
    stop: run(stopScript),
    status: run(statusScript),
    enable: run(enableScript),
    disable: run(disableScript),
    fenced: run('[ -d "$manifest" ] && [ -z "$(copies)" ] && exit 0; exit 3'),
  }
}

const command = (manifest: string, text: string): readonly string[] => [
  'sh',
  '-c',
  `${manifestFunctions}${podEnd}${common}${text}`,
  'static-pod',
  manifest,
]

/** Answers whether the pod on a host can be stopped and started, also after its fence is lifted. */
export async function podCanStart(host: RemoteHost, { manifest }: StaticPodService): Promise<Answer> {
  const asked = await attempt(() =>
    host.exec({ reads: true, argv: command(manifest, obstaclesScript), privileged: true }),
  )
  if ('why' in asked) return unknown(asked.why)
  if (asked.value.code !== 0)
    return unknown(`${manifest} on ${host.name} could not be looked at: ${whyFailed(asked.value)}.`)
  const lines = asked.value.stdout.split('\n').filter(Boolean)
  return unlessProblems(lines.map((line) => `On ${host.name}, ${line}.`))
}

/** Prints a line for each obstacle. A kubelet that systemd is about to start again is none. */
const obstaclesScript = String.raw`
[ -n "$(named kubelet)" ] || [ "$(systemctl is-active kubelet 2>/dev/null)" = activating ] || [ -n "$(named kubelet)" ] ||
  echo 'the kubelet does not run, so nothing would start etcd. Start it (systemctl start kubelet)'
for place in "$folder" "$store"; do
  [ -d "$place" ] || place=$(dirname "$place")
  [ -w "$place" ] || echo "$place is not writable, so the manifest of etcd cannot be moved. Make it writable"
done
if [ -f "$manifest" ] && is_planned && ! cmp -s "$manifest" "$next.replaces"; then
  echo "somebody changed $manifest after new settings for etcd were written to $next. Nothing was changed. Put both together in $manifest and delete $next, or delete it to give the new settings up"
fi
if [ -d "$manifest" ] && ls -A "$manifest" | grep -qvxF fenced-by-quorate; then
  echo "the fence $manifest cannot be lifted, because somebody put a file into it. Move that file elsewhere"
fi
exit 0
`

const common = String.raw`
note=$manifest/fenced-by-quorate
# Prints the data directory in a manifest, as etcd sees it.
data_in() { sed -n 's/^.*--data-dir=//p' "$1" 2>/dev/null | head -n 1 | tr -d "\"', \r"; }
data=$(data_in "$(starts_from)")
# Prints the processes of this etcd, in whatever container they are.
running() {
  for pid in $(named etcd); do
    tr '\0' '\n' <"/proc/$pid/cmdline" 2>/dev/null | grep -qxF -e "--data-dir=$data" && echo "$pid"
  done
}
# Prints other files in the kubelet's folder that start the same etcd, such as etcd.yaml.bak.
copies() {
  [ -n "$data" ] || return 0
  for file in "$folder"/*; do
    [ -f "$file" ] && [ "$file" != "$manifest" ] && [ "$(data_in "$file")" = "$data" ] && echo "$file"
  done
}
# Takes the manifest and its copies out of the kubelet's folder. The copies go first, so that none of them takes over.
take_away() {
  if [ -f "$manifest" ] && is_planned; then
    cmp -s "$manifest" "$next.replaces" ||
      fail "somebody changed $manifest after new settings for etcd were written to $next. Nothing was changed. Put both together in $manifest and delete $next, or delete it to give the new settings up. Then retry"
  fi
  umask 077
  mkdir -p "$store" || exit 1
  copies | while IFS= read -r file; do mv -f "$file" "$store/" || exit 1; done || exit 1
  [ -f "$manifest" ] || return 0
  is_planned || { cp -p "$manifest" "$next.half" && mv -f "$next.half" "$next"; } || exit 1
  rm -f "$manifest" || exit 1
}
`

/** Looks twice at a process that has just begun, because the kubelet restarts an etcd that crashes. */
const statusScript = String.raw`
pid=$(running)
if [ ! -f "$manifest" ] && [ -z "$(copies)" ]; then
  [ -n "$data" ] || [ -d "$manifest" ] || [ -z "$(named etcd)" ] || fail "there is no manifest $manifest, and another etcd runs on this host"
  [ -n "$pid" ] && exit 0
  exit 3
fi
[ -n "$pid" ] || { echo 'the kubelet is about to start it'; exit 5; }
age=$(awk 'NR == 1 { now = $1 } NR == 2 { print int(now - $22 / 100) }' /proc/uptime "/proc/${'$'}{pid%%[!0-9]*}/stat" 2>/dev/null)
[ "${'$'}{age:-9}" -gt 2 ] && exit 0
sleep 2
[ "$(running)" = "$pid" ] || exit 5
`

/**
 * systemd starts a kubelet that has ended again after ten seconds.
 * Source: kubernetes/release, `RestartSec` in cmd/krel/templates/latest/kubelet/kubelet.service.
 *
 * Before a kubelet starts a changed pod, it changes the pod's copy in the API server, 10 to 15 s after the manifest. With
 * kubeadm that API server needs this very etcd, and answers only when the request times out after 34 s, or several times
 * that. Without an API server the kubelet starts the pod at once.
 *
 * A kubelet that has not reached an API server since its own start never ends the former pod, and does not start the changed
 * one before that. It is so after a reboot without a quorum. A new kubelet knows only the changed pod.
 * Source: kubernetes, pkg/kubelet/kubelet.go, `tryReconcileMirrorPods`, and pkg/kubelet/pod_workers.go, `allowStaticPodStart`.
 */
const startScript = String.raw`
# Ends an API server that has no other etcd than this one. The kubelet starts it again.
end_api_server() {
  for server in $(named kube-apiserver); do
    tr '\0' '\n' <"/proc/$server/cmdline" 2>/dev/null |
      grep -qE '^--etcd-servers=https?://(127\.0\.0\.1|localhost|\[::1\]):[0-9]+$' && kill -9 "$server"
  done
}
[ ! -d "$manifest" ] || fail "etcd is fenced on this host: $manifest is a directory"
waited=0
while [ -z "$(named kubelet)" ] && [ "$waited" -lt 75 ]; do waited=$((waited + 1)); nap; done
[ -n "$(named kubelet)" ] || fail "the kubelet does not run on this host, so nothing would start etcd. Start it (systemctl start kubelet), then retry"
if [ ! -f "$manifest" ]; then
  [ -f "$next" ] || fail "there is no manifest $manifest, and none in $store"
  [ -n "$data" ] || fail "$next has no argument --data-dir=PATH"
  # A dot hides the half-written file from the kubelet.
  half=$folder/.quorate-$(basename "$manifest")
  rm -f "$next.replaces" && cp -p "$next" "$half" && mv -f "$half" "$manifest" && rm -f "$next" || exit 1
fi
before= steady=0 waited=0
while [ "$steady" -lt 6 ]; do
  [ "$waited" -lt 700 ] || fail "the kubelet has not started etcd within 140 s. See its log: journalctl --unit kubelet"
  nap
  waited=$((waited + 1))
  pid=$(running)
  [ "$waited" -ne 72 ] || [ -n "$pid" ] || end_api_server
  [ "$waited" -ne 110 ] || [ -n "$pid" ] || restart_kubelet 2>/dev/null
  [ -z "$before" ] || [ "$pid" = "$before" ] || fail 'etcd crashed after the start, and the kubelet keeps restarting it'
  [ -n "$pid" ] || continue
  before=$pid
  steady=$((steady + 1))
done
exit 0
`

const stopScript = `
take_away
until_gone etcd
exit 0
`

const enableScript = String.raw`
[ -d "$manifest" ] || exit 0
rm -f "$note" && rmdir "$manifest" 2>/dev/null ||
  fail "the fence $manifest is not empty: somebody put a file into it ($(ls "$manifest" | head -n 3 | tr '\n' ' ')). Move it elsewhere, then retry"
`

const disableScript = String.raw`
pid=$(running)
[ -z "$pid" ] || fail "etcd runs on this host (process $pid), and a static pod cannot be fenced while it runs. Stop it first"
take_away
mkdir -p "$manifest" || exit 1
cat >"$note" <<'NOTE'
Quorate has fenced etcd on this host: it must not be started here. Its data has moved, or is stale, or was given up.
The opposite is the action service.enable.
NOTE
`

/**
 * Throws `RefusedError` if the kubelet runs etcd on a host and the inventory names another service manager, which then
 * does not control it.
 */
export async function refuseStaticPod(
  host: RemoteHost,
  { config }: Pick<EtcdLayout, 'config'>,
): Promise<void> {
  if (config.format === 'manifest') return
  const text = await readTextOnHost(host, config.path)
  if (text !== undefined && isManifest(text))
    throw new RefusedError(`${config.path} on ${host.name}: ${notWritten}`, {
      precondition: 'service-manager-right',
    })
}
