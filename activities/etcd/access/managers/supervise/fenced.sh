#!/bin/sh
# Exits with 0 if etcd is fenced, and 3 otherwise.
# Arguments: SERVICE-DIRECTORY.

dir=$1
. ./functions.sh

if fenced; then exit 0; else exit 3; fi
