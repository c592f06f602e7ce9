#!/bin/sh
# Defines a function that runs Python, for work that would spawn many processes in a shell.
#
#   in_python PROGRAM ARGUMENT…   fails if the host has no Python; the caller then does the work itself
#
# Linux only, because on macOS calling python3 can open an installation prompt.

in_python() { [ -d /proc/self ] && python3 -I -S -c "$@" </dev/null 2>/dev/null; }
