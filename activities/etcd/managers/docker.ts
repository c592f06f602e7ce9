import type { DockerService } from '../../../dsl/inventory/inventory.ts'
import { shellScript } from '../../common/shell-script.ts'
import { logWords, sh } from './commands.ts'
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
  const run = (script: string, ...words: readonly string[]) => sh(script, 'docker', container, ...words)
  return {
    start: run(scripts.start),
    stop: run(scripts.stop),
    status: run(scripts.status),
    enable: run(scripts.enable),
    disable: run(scripts.disable),
    fenced: run(scripts.fenced),
    statusText: `docker inspect ${container}`,
    log: (limits) => run(scripts.log, ...logWords(limits)),
    owner: (dataDir) => run(scripts.owner, dataDir),
    mounts: run(scripts.mounts),
    startSources: run(scripts.sources),
    version: run(scripts.version),
    programsInImage: true,
    hasFixedImage: true,
  }
}

const scripts = {
  start: shellScript('etcd/managers/docker/start.sh'),
  stop: shellScript('etcd/managers/docker/stop.sh'),
  status: shellScript('etcd/managers/docker/status.sh'),
  enable: shellScript('etcd/managers/docker/enable.sh'),
  disable: shellScript('etcd/managers/docker/disable.sh'),
  fenced: shellScript('etcd/managers/docker/fenced.sh'),
  log: shellScript('etcd/managers/docker/log.sh'),
  owner: shellScript('etcd/managers/docker/owner.sh'),
  mounts: shellScript('etcd/managers/docker/mounts.sh'),
  sources: shellScript('etcd/managers/docker/sources.sh'),
  version: shellScript('etcd/managers/docker/version.sh'),
}
