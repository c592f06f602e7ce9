#!/bin/sh
# Prints the environment files of the unit, except the configuration file.
# Arguments: UNIT, CONFIG-FILE.

unit=$1 config=$2

systemctl show --property=EnvironmentFiles "$unit" 2>/dev/null |
  sed -n 's/^EnvironmentFiles=//; s/ (ignore_errors=[a-z]*)$//p' |
  while IFS= read -r file; do
    [ "$file" = "$config" ] || cat "$file" 2>/dev/null
    echo
  done
