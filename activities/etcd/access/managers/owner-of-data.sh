#!/bin/sh
# Prints the USER:GROUP that owns etcd's data, or nothing if that is unknown.
# Arguments: DATA-DIRECTORY.

data=$1
. ./owner-functions.sh

found "$(of_data)"
found_own_user
