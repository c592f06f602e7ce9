#!/bin/sh
# Describes a file that a run is about to write. Follows symbolic links. Changes nothing.
#
# Arguments: PATH KEPT STEP LONGEST
#   KEPT      the directory in which the run saves the original file
#   STEP      the name of the marker file that file-write.sh creates there
#   LONGEST   the maximum file size, in bytes, for which the contents are printed
# Output: a line with three words: the type (`file`, `none` or `other`), whether this run has written the file, and
# whether this step has.
# For a regular file, this is followed by a line `DIGEST/BYTES/MODE/USER/GROUP/UID/GID` and the contents.

. ../host/files/digest-function.sh
path=$1 kept=$2 step=$3 longest=$4
if [ -f "$path" ]; then is='file'; elif [ -e "$path" ] || [ -L "$path" ]; then is=other; else is=none; fi
by_run=no; [ ! -e "$kept/target" ] || by_run=yes
by_step=no; [ ! -e "$kept/$step" ] || by_step=yes
echo "$is $by_run $by_step"
[ "$is" = file ] || exit 0
sum=$(digest <"$path") && facts=$(stat -L -c '%s/%a/%U/%G/%u/%g' -- "$path") || exit 1
echo "$sum/$facts"
[ "${facts%%/*}" -gt "$longest" ] || cat -- "$path"
