#!/bin/sh
# Arguments: `begin` or `end`, then pairs of a former and a new address. Reads the rules from stdin. Without a route the
# kernel would refuse a connection before it is redirected, and with another route it could choose a wrong source address.
# So each former address gets the route of the new one. 187 marks our routes.
# Source: ip-route(8), "protocol RTPROTO".

. ./route-to.sh
to=$1; shift
nft -f - || exit 1
while [ "$#" -gt 1 ]; do
  case $1 in *:*) family=-6 former=$1/128 ;; *) family=-4 former=$1/32 ;; esac
  if [ "$to" = end ]; then ip "$family" route del "$former" proto 187 2>/dev/null
  else
    route_to "$2" || exit 1
    ip "$family" route replace "$former" ${via:+via "$via"} dev "$dev" ${src:+src "$src"} proto 187 || exit 1
  fi
  shift 2
done
exit 0
