#!/bin/sh
# Prints `HOST-PATH<tab>CONTAINER-PATH` for each mount of a running or stopped container.
# Arguments: CONTAINER.

name=$1
. ./functions.sh

! is_fenced || has "$fenced" || exit 1
docker inspect --type container --format '{{range .Mounts}}{{.Source}}{{"\t"}}{{.Destination}}{{"\n"}}{{end}}' "$(actual)"
