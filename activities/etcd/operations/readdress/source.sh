#!/bin/sh
# Makes a host connect to its peers from its new address.
#
# Protocol 187 marks Quorate's routes, as in redirect.sh.
#
# Arguments: FORMER ADDRESS PEER…
#   FORMER ADDRESS   the old and new address of the host
#   PEER             the address of another member
# Output: the peers for which a route was added.

. ./route-to.sh
former=$1 address=$2; shift 2
for peer; do
  route_to "$peer" || exit 1
  [ "$src" = "$former" ] || continue
  ip "$family" route replace "$peer" ${via:+via "$via"} dev "$dev" src "$address" proto 187 || exit 1
  echo "$peer"
done
exit 0
