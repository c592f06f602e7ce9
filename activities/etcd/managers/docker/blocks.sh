#!/bin/sh
# Sets `hostname` to the path of the hostname file, and `next` to the temporary name that docker compose would use.

hostname=$(docker info --format '{{.DockerRootDir}}')/containers/$(field "$fenced" '{{.Id}}')/hostname
next=$(field "$fenced" '{{.Id}}' | cut -c 1-12)_$name
