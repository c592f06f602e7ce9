#!/bin/sh
# Defines a function that prints the configuration of a running etcd, and includes `find_etcd`.
#
#   print_settings   prints each argument of $process prefixed with `-`, each ETCD_ variable with `+`, and then `.`

. ../../quorum/status/find-etcd.sh
print_settings() {
  tr '\n\0' ' \n' <"$process/cmdline" | sed '1d; s/^/-/'
  tr '\n\0' ' \n' <"$process/environ" | sed -n 's/^ETCD_/+ETCD_/p'
  echo .
}
