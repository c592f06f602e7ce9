#!/bin/sh
# Fences etcd as described in ../docker.ts. Does not stop a running etcd.
# Arguments: CONTAINER.
#
# The placeholders get an empty project label. Otherwise they would inherit the label from an image built by docker
# compose, and `docker compose down` would remove them.

name=$1
. ./functions.sh
. ./flush-function.sh

docker update --restart=no "$(actual)" >/dev/null || exit 1
is_fenced || docker rename "$name" "$fenced" || exit 1
has "$fenced" || { flush_containers; exit; }
find_blocks
if [ -d "$(dirname "$hostname")" ] && [ ! -d "$hostname" ]; then rm -f "$hostname" && mkdir "$hostname" || exit 1; fi
[ -n "$(field "$fenced" '{{index .Config.Labels "com.docker.compose.project"}}')" ] || { flush_containers; exit; }
for keeper in "$name" "$next"; do
  has "$keeper" ||
    docker create --name "$keeper" --label "quorate.fence=$name" --label com.docker.compose.project= --network none \
      --entrypoint /etcd-is-fenced-here "$(field "$fenced" '{{.Image}}')" >/dev/null || exit 1
done
flush_containers
