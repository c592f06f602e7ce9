import type { DockerService } from '../../../dsl/inventory/inventory.ts'
import { containerScript } from '../host/container.ts'
import type { ServiceManager } from './service-manager.ts'

/**
 * Runs etcd in an existing container. Docker cannot forbid a start, so the fence sets the restart policy to `no` and
 * has three more parts:
 * - The container is renamed, so that a start by name fails.
 * - A directory takes the place of the file to which dockerd writes the container's hostname at each start. So a start
 *   by ID fails, too. `docker compose up` finds the container by its labels and starts it by ID.
 *   Source: moby, container/container_unix.go, `BuildHostnameFile`.
 * - Placeholder containers that cannot start occupy the temporary and the final name of a new container.
 *   `docker compose up` needs both names to replace a container, or to create one after `docker compose down`.
 *   Source: docker/compose, pkg/compose/convergence.go, `recreateContainer`.
 */
export function docker({ container }: DockerService): ServiceManager {
  const run = (text: string) => ['sh', '-c', `${containerScript}${text}`, 'docker', container]
  return {
    start: run(startScript),
    stop: run('docker stop --time 60 "$(actual)" >/dev/null'),
    status: run(statusScript),
    enable: run(enableScript),
    disable: run(disableScript),
    fenced: run('is_fenced && exit 0; exit 3'),
  }
}

/** Sets `hostname` to the path of the hostname file, and `next` to the temporary name that docker compose would use. */
const blocks = String.raw`
hostname=$(docker info --format '{{.DockerRootDir}}')/containers/$(field "$fenced" '{{.Id}}')/hostname
next=$(field "$fenced" '{{.Id}}' | cut -c 1-12)_$name
`

/** Checks a restarted container twice, because one that keeps crashing also counts as running between two restarts. */
const statusScript = String.raw`
state=$(docker inspect --type container --format '{{.State.Status}}' "$(actual)") || exit 1
echo "$state"
instance() { field "$(actual)" '{{.RestartCount}} {{.State.Pid}}'; }
case $state in
  running)
    seen=$(instance)
    case $seen in '0 '*) exit 0 ;; esac
    sleep 2
    [ "$(instance)" = "$seen" ] || exit 5 ;;
  paused | removing) exit 0 ;;
  restarting) exit 5 ;;
  created | exited | dead) exit 3 ;;
  *) exit 1 ;;
esac
`

const startScript = String.raw`
! is_fenced || fail "etcd is fenced on this host: its container was renamed to $fenced"
before=0
case $(field "$name" '{{.State.Status}}') in
  running) before=$(field "$name" '{{.RestartCount}}') ;;
  # Stop a container that keeps crashing, so that its old restarts do not count for this start.
  restarting) docker stop --time 60 "$name" >/dev/null || exit 1 ;;
esac
docker start "$name" >/dev/null || exit 1
steady=0
while [ "$steady" -lt 6 ]; do
  sleep 0.2 2>/dev/null || sleep 1
  case $(field "$name" '{{.State.Status}} {{.RestartCount}}') in
    "running $before") steady=$((steady + 1)) ;;
    running*) fail "etcd crashed after the start, and docker keeps restarting it" ;;
    *) fail "etcd does not run after the start: $(field "$name" '{{.State.Status}}, exit code {{.State.ExitCode}} {{.State.Error}}')" ;;
  esac
done
exit 0
`

/**
 * Also sets a restart policy, because otherwise the container would stay down after a reboot. Fences of older versions
 * have one placeholder and no label.
 */
const enableScript = String.raw`
if is_fenced; then
  if has "$fenced"; then
    ${blocks}
    [ ! -d "$hostname" ] || rmdir "$hostname" || exit 1
    ! has "$next" || docker rm "$next" >/dev/null || exit 1
  fi
  for keeper in $(docker ps --all --quiet --filter "label=quorate.fence=$name"); do
    docker rm "$keeper" >/dev/null || exit 1
  done
  ! has "$fenced" || docker rename "$fenced" "$name" || exit 1
fi
has "$name" || fail "there is no container $name: create it, for example with docker compose create, then retry"
[ "$(field "$name" '{{.HostConfig.RestartPolicy.Name}}')" != no ] || docker update --restart=unless-stopped "$name" >/dev/null
`

/**
 * Overwrites the project label of the placeholders. An image that docker compose built would pass on its label, and
 * `docker compose down` would then remove them.
 */
const disableScript = String.raw`
docker update --restart=no "$(actual)" >/dev/null || exit 1
is_fenced || docker rename "$name" "$fenced" || exit 1
has "$fenced" || exit 0
${blocks}
if [ -d "$(dirname "$hostname")" ] && [ ! -d "$hostname" ]; then rm -f "$hostname" && mkdir "$hostname" || exit 1; fi
[ -n "$(field "$fenced" '{{index .Config.Labels "com.docker.compose.project"}}')" ] || exit 0
for keeper in "$name" "$next"; do
  has "$keeper" ||
    docker create --name "$keeper" --label "quorate.fence=$name" --label com.docker.compose.project= --network none \
      --entrypoint /etcd-is-fenced-here "$(field "$fenced" '{{.Image}}')" >/dev/null || exit 1
done
`
