#!/bin/sh
# Defines a function that lets a job outlive its login session.
#
#   leave_login PROGRAM   moves this process into its own systemd scope if logind would kill it
#
# This needs root. The function uses sudo if PROGRAM, the first word of the job, is `sudo`. It overwrites $root and $tries.

. ./ends-with-login.sh
leave_login() {
  ends_with_login || return 0
  root=; [ "$1" != sudo ] || root='sudo -n --'
  $root busctl --quiet call org.freedesktop.systemd1 /org/freedesktop/systemd1 org.freedesktop.systemd1.Manager \
    StartTransientUnit 'ssa(sv)a(sa(sv))' "quorate-job-$$-$(date +%s).scope" fail 1 PIDs au 1 "$$" 0 || return 0
  tries=0
  while in_login && [ "$tries" -lt 50 ]; do
    sleep 0.1 2>/dev/null || sleep 1
    tries=$((tries + 1))
  done
}
