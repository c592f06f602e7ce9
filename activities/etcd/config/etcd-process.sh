#!/bin/sh
# Shell functions: `find_etcd`, and `print_settings`, which prints each argument of that process
# after `-`, and each variable after `+`.

. ../inspect/find-etcd.sh
print_settings() {
  tr '\n\0' ' \n' <"$process/cmdline" | sed '1d; s/^/-/'
  tr '\n\0' ' \n' <"$process/environ" | sed -n 's/^ETCD_/+ETCD_/p'
  echo .
}
