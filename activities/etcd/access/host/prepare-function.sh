#!/bin/sh
# A function that prepares a directory for a new member.
#
#   prepare_directory DIR OWNER   creates the directory with mode 0700 and chowns it to OWNER, which may be "";
#                                 does nothing if the directory has data

. ../../../host/inspect/place-functions.sh
. ../../../host/files/durable-functions.sh
. ./give-function.sh

prepare_directory() {
  ! holds_data "$1" || return 0
  make_directory "$1" && give "$1" "$2" || return 1
  { chmod 700 "$1/." 2>/dev/null || [ -w "$1" ]; } && flush "$1"
}
