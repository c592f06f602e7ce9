#!/bin/sh

part() { printf '\n\001%s\n' "$*"; }
# Prints a file as a part. Says so if it exists and cannot be read.
file() {
  if [ -f "$2" ] && [ -r "$2" ]; then part "$1 $2"; head -c 262144 -- "$2"
  elif [ -e "$2" ] && [ ! -d "$2" ]; then part "unread $2"; fi
}
