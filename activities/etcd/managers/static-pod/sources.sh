#!/bin/sh
# Prints what runs now. The manifest is the only source of a start.
# Arguments: MANIFEST, and those of ../sources-functions.sh.

. ../sources-functions.sh

report_etcd
exit 0
