#!/bin/sh
# Prints `etcd --version` of the program that the container starts. Prints nothing if that is unknown.
# Arguments: CONTAINER.
#
# Only a container can run a program of an image. The one for this has no network and no volume of etcd, and Docker
# removes it at once. It does not run the entry point, because a wrapper may ignore its arguments.

name=$1
. ./functions.sh

! is_fenced || has "$fenced" || exit 0
name=$(actual)
program=$(field "$name" '{{.Path}}')
case $program in */etcd) ;; *) program=etcd ;; esac
docker exec "$name" "$program" --version 2>/dev/null </dev/null && exit 0
# A volume may bring the program from the host.
mounted=$(field "$name" '{{range .Mounts}}{{.Destination}}{{"\t"}}{{.Source}}{{"\n"}}{{end}}' | sort |
  program=$program awk -F '\t' '$1 != "" && index(ENVIRON["program"] "/", $1 "/") == 1 { path = $2 substr(ENVIRON["program"], length($1) + 1) }
    END { print path }')
[ -z "$mounted" ] || exec "$mounted" --version </dev/null
docker run --rm --network none --read-only --entrypoint "$program" "$(field "$name" '{{.Image}}')" --version </dev/null
