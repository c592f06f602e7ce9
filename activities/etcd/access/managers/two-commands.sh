#!/bin/sh
# Functions that run one of two commands. COUNT is the number of words in the first command.
#
#   first COUNT WORD…     runs the first command
#   second COUNT WORD…    runs the second command

first() (
  n=$1; shift
  rest=$(($# - n))
  i=0
  while [ "$i" -lt "$n" ]; do word=$1; shift; set -- "$@" "$word"; i=$((i + 1)); done
  shift "$rest"
  "$@"
)
second() ( n=$1; shift; shift "$n"; "$@" )
