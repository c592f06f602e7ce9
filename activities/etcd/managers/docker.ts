import type { DockerService } from '../../../dsl/inventory/inventory.ts'
import { containerScript } from '../host/container.ts'
import type { ServiceManager } from './service-manager.ts'
import { shellScript } from '../../common/shell-script.ts'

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

const blocks = shellScript('etcd/managers/docker/blocks.sh')

const statusScript = shellScript('etcd/managers/docker/status.sh')

const startScript = shellScript('etcd/managers/docker/start.sh')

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

const disableScript = shellScript('etcd/managers/docker/disable.sh')
