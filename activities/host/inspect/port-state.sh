#!/bin/sh
# Defines functions that test a TCP port.
#
#   port_state ADDRESS PORT   prints `open`, `closed` or `unknown`; a port that is silent for 3 s counts as closed
#   connects ADDRESS PORT     succeeds if the port is open; returns 77 if the host has no program to try
#   bounded COMMAND…          runs a command silently, for 3 s at most if the host has `timeout`
#
# POSIX sh cannot open connections, so `connects` uses the first program that the host has.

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
