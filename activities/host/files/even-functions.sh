#!/bin/sh
# Functions that write a large file without stalling an etcd that uses the same disk.
#
#   write_evenly FILE [BLOCK]          writes stdin to FILE; with BLOCK, writes in place starting at that
#                                      4 MiB block
#   run_evenly FILE RATE COMMAND…      runs COMMAND, which writes FILE; RATE is the maximum bytes/s, or 0
#
# Both replace the shell with `exec`, so call them last, in a subshell or in the background.
#
# Flushing a file only at the end fills the disk queue and delays etcd's WAL fsync. These functions flush as they write,
# so the writer waits for the disk. Flushing may be skipped without GNU dd or outside Linux.

# Avoid the `idle` I/O class. It could starve the writer while etcd's next journal commit waits for the writer's blocks.
# Source: ionice(1).
give_way() {
  ! ionice -c 2 -n 7 true 2>/dev/null || set -- ionice -c 2 -n 7 "$@"
  ! command -v nice >/dev/null 2>&1 || set -- nice "$@"
  exec "$@"
}

write_evenly() {
  set -- dd of="$1" bs=4194304 ${2:+"seek=$2" conv=notrunc}
  ! dd if=/dev/null of=/dev/null iflag=fullblock oflag=dsync status=none 2>/dev/null ||
    set -- "$@" iflag=fullblock oflag=dsync status=none
  give_way "$@"
}

run_evenly() {
  # In a subshell, `$$` is the parent shell's PID.
  writer=$(exec sh -c 'echo "$PPID"')
  keep_pace "$writer" "$1" "$2" </dev/null >/dev/null 2>&1 &
  shift 2
  give_way "$@"
}

# Arguments: PID FILE RATE. Twenty times per second, suspends the process until the last flush has finished and the file
# size is within the rate limit. The process must not be a child of sudo, which would suspend itself too.
keep_pace() {
  trap - EXIT
  trap 'kill -CONT "$1"; exit' HUP INT TERM
  ticks=0
  while :; do
    [ ! -d /proc/self ] || sync -d "$2" &
    sleep 0.05 && kill -STOP "$1" || return
    wait
    ticks=$((ticks + 1))
    if [ "$3" -gt 0 ] && [ -f "$2" ]; then
      due=$(($(wc -c <"$2") * 20 / $3))
      while [ "$ticks" -lt "$due" ] && kill -0 "$1" && sleep 0.05; do ticks=$((ticks + 1)); done
      # Idle time does not earn credit for a burst.
      ticks=$due
    fi
    kill -CONT "$1"
  done
}
