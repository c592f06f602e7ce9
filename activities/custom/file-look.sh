#!/bin/sh
# Describes a file that a run may write. Follows symbolic links. Changes nothing.
#
# Arguments: PATH KEPT STEP LONGEST
#   KEPT      the directory in which the run keeps the former file
#   STEP      the name of the mark that file-write.sh leaves there
#   LONGEST   the size in bytes up to which the text is printed
# Output: a line with three words: `file`, `none` or `other`; whether the run has written it; whether the step has.
# For a file, a line `DIGEST/BYTES/MODE/USER/GROUP/UID/GID` and its text follow.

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
