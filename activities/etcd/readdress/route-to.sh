#!/bin/sh
# The shell function `route_to ADDRESS` finds the present route of a host to an address. It sets `via`, `dev` and `src`, and
# `family` for `ip`. Source: ip-route(8), "ip route get".

route_to() {
  case $1 in *:*) family=-6 ;; *) family=-4 ;; esac
  way=$(ip "$family" -o route get "$1") || return 1
  via= dev= src= last=
  for word in $way; do
    case $last in via) via=$word ;; dev) dev=$word ;; src) src=$word ;; esac
    last=$word
  done
}
