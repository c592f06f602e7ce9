#!/bin/sh
# Lists a live file system and the copy of its image. Needs its own mount namespace.
#
# Prints `live` or `disk`, a path and a fact about it on each line, separated by tabs.
#
# Arguments: COPY INSIDE LIVE PLACE SKIPPED
#   COPY      the copy of the image
#   INSIDE    the directory to list, relative to the root of the file system
#   LIVE      where that directory is on this machine
#   PLACE     where it is on the host
#   SKIPPED   a regular expression for the paths to omit, relative to the directory and starting with `./`

set -eu
copy=$1 inside=$2 live=$3 place=$4 skipped=$5
list() {
  cd "$2"
  find . -xdev -regextype posix-extended -regex "$skipped" -prune -o -printf "$1\t$place/%P\t%y %m %U:%G %l\n"
  find . -xdev -regextype posix-extended -regex "$skipped" -prune -o -type f -exec cksum {} + |
    sed -E "s|^([0-9]+) ([0-9]+) \./(.*)|$1\t$place/\3\t\2 bytes, CRC \1|"
}
list live "$live"
# Mounting replays the journal, as a boot does.
mount -o loop "$copy" /mnt
list disk "/mnt/$inside"
