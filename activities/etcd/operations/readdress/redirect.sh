#!/bin/sh
# Starts or stops redirecting old addresses to new ones.
#
# Without a route, the kernel would refuse a connection before it is redirected, and with a different route it could
# pick the wrong source address. So each old address gets the same route as its new one. Protocol 187 marks Quorate's
# routes.
# Source: ip-route(8), "protocol RTPROTO".
#
# Arguments: TO, then pairs of FORMER and NEW
#   TO           `begin` or `end`
#   FORMER NEW   the old and new address of a member
# Stdin: the rules for nft.

. ./route-to.sh
to=$1; shift
nft -f - || exit 1
while [ "$#" -gt 1 ]; do
  former=$1 new=$2
  case $former in *:*) family=-6 former=$former/128 ;; *) family=-4 former=$former/32 ;; esac
  if [ "$to" = end ]; then ip "$family" route del "$former" proto 187 2>/dev/null
  else
    route_to "$new" || exit 1
    ip "$family" route replace "$former" ${via:+via "$via"} dev "$dev" ${src:+src "$src"} proto 187 || exit 1
  fi
  shift 2
done
exit 0
