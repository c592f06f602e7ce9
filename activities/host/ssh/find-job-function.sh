#!/bin/sh
# Defines a function that finds a job's directory.
#
#   find_job KEYDIR NAME   sets $keydir to the directory for the host NAME. Sets $apart to " apart" if another
#                          inventory host on the same machine owns KEYDIR, otherwise to "".
# shellcheck disable=SC2034 # The scripts that include this file read the variables.

find_job() {
  keydir=$1 apart=
  [ ! -L "$1/host" ] || [ "$(readlink "$1/host")" = "@$2" ] || keydir=$1@$2 apart=' apart'
}
