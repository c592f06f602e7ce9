#!/bin/sh
# Prints details of the running etcd. The manifest alone determines how etcd starts.
# Arguments: MANIFEST, then the arguments listed in ../sources-functions.sh.

. ../sources-functions.sh

report_etcd
exit 0
