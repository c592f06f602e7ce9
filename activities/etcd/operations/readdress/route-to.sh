#!/bin/sh
# Defines a function that looks up the host's current route to an address.
#
#   route_to ADDRESS   sets $via, $dev and $src, and $family for `ip`; overwrites $way, $word and $last
#
# Source: ip-route(8), "ip route get".
# shellcheck disable=SC2034 # The scripts that include this file read the variables.

route_to() {
  case $1 in *:*) family=-6 ;; *) family=-4 ;; esac
  way=$(ip "$family" -o route get "$1") || return 1
  via='' dev='' src='' last=''
  for word in $way; do
    case $last in via) via=$word ;; dev) dev=$word ;; src) src=$word ;; esac
    last=$word
  done
}
