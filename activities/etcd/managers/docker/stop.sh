#!/bin/sh
# Stops the container, also a fenced one.
# Arguments: CONTAINER.

name=$1
. ./functions.sh

docker stop --time 60 "$(actual)" >/dev/null
