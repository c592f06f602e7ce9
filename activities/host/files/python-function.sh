#!/bin/sh
# Defines a function that runs Python, for work that takes the shell many processes.
#
#   in_python PROGRAM ARGUMENT…   fails if the host has no Python; the caller then does the work itself
#
# It is only for Linux, because macOS would offer to install Python.

in_python() { [ -d /proc/self ] && python3 -I -S -c "$@" </dev/null 2>/dev/null; }
