#!/bin/sh
# `find_job KEYDIR NAME` sets `keydir` to the directory of the job for the host with that name.

find_job() {
  keydir=$1 apart=
  [ ! -L "$1/host" ] || [ "$(readlink "$1/host")" = "@$2" ] || keydir=$1@$2 apart=' apart'
}
