#!/bin/sh
# Functions for a container. They read `name`, its name in the inventory. The file sets `fenced` to its name while fenced.
#
#   fail TEXT                 prints the text on stderr and exits with 91
#   field CONTAINER FORMAT    prints a field of `docker inspect`
#   has CONTAINER             the container exists
#   is_kept                   a placeholder of the fence has the name
#   is_fenced                 the container is fenced
#   actual                    prints the container's current name; without a container `name`, so that docker reports it
#   find_blocks               sets `hostname` to the hostname file, and `next` to the temporary name of docker compose
# shellcheck disable=SC2034 # The including scripts read the variables.

fenced=${name:?}.quorate-fenced
fail() { echo "$1" >&2; exit 91; }
field() { docker inspect --type container --format "$2" "$1" 2>/dev/null; }
has() { field "$1" . >/dev/null; }
is_kept() { [ "$(field "$name" '{{.Path}}')" = /etcd-is-fenced-here ]; }
is_fenced() { is_kept || { ! has "$name" && has "$fenced"; }; }
actual() { if is_fenced && has "$fenced"; then echo "$fenced"; else echo "$name"; fi; }
find_blocks() {
  hostname=$(docker info --format '{{.DockerRootDir}}')/containers/$(field "$fenced" '{{.Id}}')/hostname
  next=$(field "$fenced" '{{.Id}}' | cut -c 1-12)_$name
}
