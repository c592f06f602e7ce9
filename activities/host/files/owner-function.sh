#!/bin/sh
# Defines a function for the owner of a file.
#
#   owner_of FILE   prints the numeric `USER:GROUP`

# shellcheck disable=SC2012 # No name is read, and `stat` differs between systems.
owner_of() { ls -ldnL "$1" | { read -r _ _ user group _; echo "$user:$group"; }; }
