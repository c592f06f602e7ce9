#!/bin/sh
# Functions that write a large file without holding up an etcd on the same disk.
#
#   write_evenly FILE [BLOCK]          becomes a program that writes stdin to the file; with BLOCK, into it from that block
#                                      of 4 MiB on
#   run_evenly FILE RATE COMMAND…      becomes the command, which writes the file; RATE is the most bytes a second, or 0
#
# Both replace the shell, so call them last, in a subshell or in the background.
#
# A file that is flushed only at its end fills the queue of the disk, and etcd's flush of its log waits behind it. So these
# flush while they write, and the writer waits for the disk. Without GNU dd or outside Linux, that may be left out.

# The class `idle` could starve a writer whose blocks etcd's next journal commit waits for. Source: ionice(1).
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
  # `$$` is not the process of a subshell.
  writer=$(exec sh -c 'echo "$PPID"')
  keep_pace "$writer" "$1" "$2" </dev/null >/dev/null 2>&1 &
  shift 2
  give_way "$@"
}

# Arguments: PID FILE RATE. Twenty times a second, it suspends the process until the last flush has ended and the file is
# within its rate. The process must not be a child of sudo, which would suspend itself too.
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
      # Time in which nothing was written is no credit for a burst.
      ticks=$due
    fi
    kill -CONT "$1"
  done
}
