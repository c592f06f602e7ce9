#!/bin/sh
# Stops the container, even if it is fenced.
# Arguments: CONTAINER.

name=$1
. ./functions.sh

docker stop --time 60 "$(actual)" >/dev/null
