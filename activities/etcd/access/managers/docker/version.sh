#!/bin/sh
# Prints `etcd --version` for the binary that the container runs, or nothing if that is unknown.
# Arguments: CONTAINER.
#
# A binary in an image can only be run in a container. The temporary container has no network and none of etcd's
# volumes, and is removed immediately. It bypasses the entry point, because a wrapper may ignore its arguments.

name=$1
. ./functions.sh

! is_fenced || has "$fenced" || exit 0
name=$(actual)
program=$(field "$name" '{{.Path}}')
case $program in */etcd) ;; *) program=etcd ;; esac
docker exec "$name" "$program" --version 2>/dev/null </dev/null && exit 0
# The binary may be mounted from the host.
mounted=$(field "$name" '{{range .Mounts}}{{.Destination}}{{"\t"}}{{.Source}}{{"\n"}}{{end}}' | sort |
  program=$program awk -F '\t' '$1 != "" && index(ENVIRON["program"] "/", $1 "/") == 1 { path = $2 substr(ENVIRON["program"], length($1) + 1) }
    END { print path }')
[ -z "$mounted" ] || exec "$mounted" --version </dev/null
docker run --rm --network none --read-only --entrypoint "$program" "$(field "$name" '{{.Image}}')" --version </dev/null
