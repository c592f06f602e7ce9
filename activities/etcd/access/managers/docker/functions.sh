#!/bin/sh
# Container helpers. Expects `name`, the container name from the inventory. Sets `fenced` to the name that the
# container has while it is fenced.
#
#   fail TEXT                 prints the text to stderr and exits with 91
#   field CONTAINER FORMAT    prints a field of `docker inspect`
#   has CONTAINER             true if the container exists
#   is_kept                   true if a fence placeholder occupies the name
#   is_fenced                 true if the container is fenced
#   actual                    prints the container's current name; if there is no container, prints `name` so that
#                             docker reports the error
#   find_blocks               sets `hostname` to the hostname file, and `next` to docker compose's temporary name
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
