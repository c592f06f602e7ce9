#!/bin/sh
# Shell function `prepare_directory DIR OWNER`: makes a directory without data ready for a new member.

. ../../host/inspect/place-functions.sh
. ./give-function.sh
prepare_directory() {
  ! holds_data "$1" || return 0
  mkdir -p -m 0700 "$1" && give "$1" "$2" || return 1
  chmod 700 "$1/." 2>/dev/null || [ -w "$1" ]
}
