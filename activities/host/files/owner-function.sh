#!/bin/sh
# Defines a function that reports a file's owner.
#
#   owner_of FILE   prints the numeric `USER:GROUP`

# shellcheck disable=SC2012 # No file name is parsed, and `stat` differs between systems.
owner_of() { ls -ldnL "$1" | { read -r _ _ user group _; echo "$user:$group"; }; }
