#!/bin/sh
# Prints the state of the unit.
# Exits with 0 if etcd is running, 3 if it is stopped, and 5 if it is restarting.
# Arguments: UNIT.

unit=$1
. ./functions.sh

look
[ "$load" != not-found ] || missing
echo "$active ($sub)"
case $active in
  active | reloading | deactivating) exit 0 ;;
  activating) case $sub in auto-restart*) exit 5 ;; *) exit 0 ;; esac ;;
  inactive | failed) exit 3 ;;
  *) exit 1 ;;
esac
