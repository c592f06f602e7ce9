#!/bin/sh
# Shell function `owner_of FILE`: prints the numeric `USER:GROUP` of a file.

owner_of() { ls -ldnL "$1" | { read -r _ _ user group _; echo "$user:$group"; }; }
