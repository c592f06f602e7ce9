#!/bin/sh
# Runs a user's script so that a failure anywhere in a pipeline stops it.
#
# Arguments: OPTION… SCRIPT NAME WORD…, as for sh

# shellcheck disable=SC3040 # POSIX has the option since 2024, and this line tests for it.
if (set -o pipefail) 2>/dev/null; then exec sh -e -o pipefail "$@"; fi
# This is dash before 0.5.13, as in Debian 12. The options make bash behave like it: no start-up file, no brace
# expansion, escapes in echo, and -e inside $(…). Source: bash(1), OPTIONS and shopt.
if command -v bash >/dev/null; then exec bash --norc +B -O xpg_echo -O inherit_errexit -e -o pipefail "$@"; fi
echo 'The script was not run: it has a pipeline, but sh has no pipefail option and bash is not installed.' >&2
exit 1
