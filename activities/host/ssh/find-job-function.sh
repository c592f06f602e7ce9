#!/bin/sh
# Defines a function that finds the directory of a job.
#
#   find_job KEYDIR NAME   sets $keydir to the directory for the host with that name. Sets $apart to " apart" if another
#                          host of the inventory on the same machine has KEYDIR, else to "".
# shellcheck disable=SC2034 # The scripts that include this file read the variables.

find_job() {
  keydir=$1 apart=
  [ ! -L "$1/host" ] || [ "$(readlink "$1/host")" = "@$2" ] || keydir=$1@$2 apart=' apart'
}
