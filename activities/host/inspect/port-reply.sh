#!/bin/sh
# Sends a request to the given ports in parallel, and lists the host's own listening sockets on those port numbers.
#
# Any reaction counts as a reply, including a TLS server closing the connection. In /proc/net/tcp, state 0A is LISTEN,
# and a listening socket's second queue is its accept queue. Source: Linux, `get_tcp4_sock` in net/ipv4/tcp_ipv4.c.
#
# Arguments: pairs of ADDRESS and PORT
# Output: `INDEX REPLY` for each pair. For each socket, `before ADDRESS PORT WAITING` and `after …`, in hex.

. ./port-state.sh
port_reply() {
  state=$(port_state "$1" "$2")
  [ "$state" = open ] || { echo "$state"; return; }
  command -v bash >/dev/null 2>&1 || { echo accepts; return; }
  bash -c 'exec 3<>"/dev/tcp/$0/$1" || exit 9
    printf "GET / HTTP/1.0\r\nAccept: */*\r\n\r\n" >&3
    read -r -t 3 -n 1 _ <&3; [ "$?" -le 128 ] || exit 8' "$1" "$2" </dev/null >/dev/null 2>&1
  case $? in 8) echo silent ;; 9) echo closed ;; *) echo answers ;; esac
}
listeners() {
  for table in /proc/net/tcp /proc/net/tcp6; do
    [ ! -r "$table" ] || awk -v when="$1" -v wanted="$wanted" '$4 == "0A" {
      split($2, place, ":"); split($5, queues, ":")
      if (index(wanted, " " place[2] " ")) print when, place[1], place[2], queues[2]
    }' "$table"
  done
}
numbers() { while [ "$#" -gt 0 ]; do printf ' %04X ' "$2"; shift 2; done; }
wanted=$(numbers "$@")
listeners before
at=0
while [ "$#" -gt 0 ]; do
  address=$1 port=$2
  echo "$at $(port_reply "$address" "$port")" &
  at=$((at + 1)); shift 2
done
wait
listeners after
exit 0
