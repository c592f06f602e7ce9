#!/bin/sh
# Sets `moving_mark`, the name of a file in a copy inside a fixed directory.
#
# The file exists while the entries are partly in the directory and partly in the copy.
# shellcheck disable=SC2034 # The includer reads it.

moving_mark=.quorate-moving
