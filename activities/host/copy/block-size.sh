#!/bin/sh
# Defines the I/O sizes used by a copy.
#
#   $block_bytes    the size of the blocks that are compared and copied; equal to `blockBytes` in copy-manifest.ts
#   $piece_bytes    the `dd` block size, equal to the capacity of a pipe
#   $block_pieces   the number of `dd` blocks per copy block
# shellcheck disable=SC2034 # The scripts that include this file read the variables.

block_bytes=4194304 piece_bytes=65536
block_pieces=$((block_bytes / piece_bytes))
