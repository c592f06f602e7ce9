#!/bin/sh
# Shell function `in_python PROGRAM ARGUMENTS`, for work that takes the shell many processes. It fails if the host has no
# Python, and the caller then does the work itself. It is only for Linux, because macOS would offer to install Python.

in_python() { [ -d /proc/self ] && python3 -I -S -c "$@" </dev/null 2>/dev/null; }
