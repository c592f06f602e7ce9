#!/bin/sh
# Gives uploaded certificates the owner and mode of the files that they will replace.
#
# Arguments: DATA SUFFIX, then pairs of PATH and MODE
#   DATA     the data directory; its owner is used for files that do not replace an existing one
#   SUFFIX   the uploaded file is PATH with this suffix
#   PATH     the final path
#   MODE     the mode for a file that does not replace an existing one

. ../../../host/files/durable-functions.sh
. ../../../host/files/owner-function.sh
data=$1; suffix=$2; shift 2
while [ "$#" -gt 0 ]; do
  path=$1 mode=$2
  if [ -e "$path" ]; then
    chown "$(owner_of "$path")" "$path$suffix" || exit 1
    chmod "$(stat -c %a "$path" 2>/dev/null || stat -f %Lp "$path")" "$path$suffix" || exit 1
  else
    chown "$(owner_of "$data")" "$path$suffix" && chmod "$mode" "$path$suffix" || exit 1
  fi
  flush "$path$suffix" || exit 1
  shift 2
done
