#!/bin/sh
# Exits with 0 if etcd is fenced, and 3 otherwise.
# Arguments: CONTAINER.

name=$1
. ./functions.sh

is_fenced && exit 0; exit 3
