#!/bin/sh
# Removes the fence. Also sets a restart policy, because the container would otherwise stay down after a reboot.
# Arguments: CONTAINER.
#
# Fences set by older versions of Quorate have a single placeholder and no label.

name=$1
. ./functions.sh
. ./flush-function.sh

if is_fenced; then
  if has "$fenced"; then
    find_blocks
    [ ! -d "$hostname" ] || rmdir "$hostname" || exit 1
    ! has "$next" || docker rm "$next" >/dev/null || exit 1
  fi
  for keeper in $(docker ps --all --quiet --filter "label=quorate.fence=$name"); do
    docker rm "$keeper" >/dev/null || exit 1
  done
  ! has "$fenced" || docker rename "$fenced" "$name" || exit 1
fi
has "$name" || fail "container $name not found. Create it, for example with docker compose create, then retry"
[ "$(field "$name" '{{.HostConfig.RestartPolicy.Name}}')" != no ] || docker update --restart=unless-stopped "$name" >/dev/null || exit 1
flush_containers
