#!/bin/sh
# Defines a function that flushes the names, restart policies and placeholders of Docker's containers.
#
#   flush_containers
#
# Docker renames a container's settings into place without flushing their directory.
# Source: moby, `toDisk` and `WriteHostConfig` in container/container.go.

. ../../../../host/files/durable-functions.sh

flush_containers() (
  root=$(docker info --format '{{.DockerRootDir}}') || exit 1
  for id in $(docker ps --all --quiet --no-trunc --filter "name=${name:?}"); do
    flush "$root/containers/$id"/*.json "$root/containers/$id/hostname" "$root/containers/$id" || exit 1
    flush_tree "$root"/image/*/layerdb/mounts/"$id" || exit 1
  done
  flush "$root/containers" "$root"/image/*/layerdb/mounts
)
