#!/bin/sh
# Defines a function for the settings of a running etcd, and includes `find_etcd`.
#
#   print_settings   prints each argument of $process after `-`, each of its ETCD_ variables after `+`, and then `.`

. ../inspect/find-etcd.sh
print_settings() {
  tr '\n\0' ' \n' <"$process/cmdline" | sed '1d; s/^/-/'
  tr '\n\0' ' \n' <"$process/environ" | sed -n 's/^ETCD_/+ETCD_/p'
  echo .
}
