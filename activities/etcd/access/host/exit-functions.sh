#!/bin/sh
# Functions that exit a script with a message on stderr.
#
#   fail TEXT                  exits with 85
#   refuse PRECONDITION TEXT   exits with 80; the action must declare that precondition

fail() { echo "$1" >&2; exit 85; }
refuse() { echo "$2" >&2; exit 80; }
