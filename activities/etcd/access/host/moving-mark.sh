#!/bin/sh
# Sets `moving_mark`, the name of a marker file. It is created in the copy when a directory cannot be renamed.
#
# The file exists while the entries are partly in the directory and partly in the copy.
# shellcheck disable=SC2034 # The including script reads it.

moving_mark=.quorate-moving
