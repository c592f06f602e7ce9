import type { DockerService } from '../../../dsl/inventory/inventory.ts'

/** Shell functions that find a container by its name in the inventory, `$1`. They also find a fenced container. */
export const containerScript = String.raw`
name=$1
fenced=$1.quorate-fenced
fail() { echo "$1" >&2; exit 91; }
field() { docker inspect --type container --format "$2" "$1" 2>/dev/null; }
has() { field "$1" . >/dev/null; }
# Succeeds if the container with that name is a placeholder of the fence.
is_kept() { [ "$(field "$name" '{{.Path}}')" = /etcd-is-fenced-here ]; }
is_fenced() { is_kept || { ! has "$name" && has "$fenced"; }; }
# Prints the current name of the container. If there is none, prints the name of the inventory, so that docker reports it.
actual() { if is_fenced && has "$fenced"; then echo "$fenced"; else echo "$name"; fi; }
`

/** Returns the command that prints `HOST-PATH<tab>CONTAINER-PATH` for each mount of a running or stopped container. */
export const containerMounts = ({ container }: DockerService): readonly string[] => {
  const format = '{{range .Mounts}}{{.Source}}{{"\\t"}}{{.Destination}}{{"\\n"}}{{end}}'
  return [
    'sh',
    '-c',
    `${containerScript}! is_fenced || has "$fenced" || exit 1
docker inspect --type container --format '${format}' "$(actual)"`,
    'docker',
    container,
  ]
}
