#!/bin/sh
# Defines functions that test a TCP port.
#
#   port_state ADDRESS PORT   prints `open`, `closed` or `unknown`; no response within 3 s counts as closed
#   connects ADDRESS PORT     succeeds if the port is open; returns 77 if the host has no tool to test it
#   bounded COMMAND…          runs a command silently, with a 3 s limit if the host has `timeout`
#
# POSIX sh cannot open connections, so `connects` uses the first suitable tool on the host.

bounded() { if command -v timeout >/dev/null 2>&1; then timeout 3 "$@"; else "$@"; fi </dev/null >/dev/null 2>&1; }
connects() {
  # shellcheck disable=SC2016 # bash and perl expand these variables.
  if command -v bash >/dev/null 2>&1; then bounded bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2"
  elif command -v nc >/dev/null 2>&1; then bounded nc -z -w 3 "$1" "$2"
  elif command -v python3 >/dev/null 2>&1; then
    bounded python3 -c 'import socket, sys; socket.create_connection((sys.argv[1], int(sys.argv[2])), 3)' "$1" "$2"
  elif command -v perl >/dev/null 2>&1; then
    bounded perl -MIO::Socket::IP -e 'exit(IO::Socket::IP->new(PeerHost => $ARGV[0], PeerPort => $ARGV[1], Timeout => 3) ? 0 : 1)' "$1" "$2"
  else return 77; fi
}
port_state() {
  connects "$1" "$2"
  case $? in 0) echo open ;; 77) echo unknown ;; *) echo closed ;; esac
}
