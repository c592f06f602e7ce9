#!/bin/sh
# Stages the manifest for etcd's next start and saves the previous one outside the kubelet's directory.
#
# Arguments: MANIFEST COPY SEEN
#   MANIFEST   the path in the kubelet's directory
#   COPY       the file name suffix for the copy of the previous manifest
#   SEEN       the SHA-256 of the manifest that the new text was derived from
# Stdin: the new text.
# Exit code: 91 if the manifest was modified in the meantime.

. ./manifest-functions.sh
. ../../../host/files/undo-functions.sh
copy=$2 seen=$3
kept=$next.quorate-$copy
umask 077
make_directory "$store" || exit 1
from=$(starts_from)
cat >"$store/.new" || exit 1
# shellcheck disable=SC2002 # A missing file counts as empty.
[ "$(cat "$from" 2>/dev/null | sha256sum | cut -c 1-64)" = "$seen" ] ||
  { rm -f "$store/.new"; fail "$from was modified while the run was preparing the new configuration. Nothing was changed; try again"; }
keep_copy "$from" "$kept" && plan_next "$store/.new"
