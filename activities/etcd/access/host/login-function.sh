#!/bin/sh
# Passes credentials to etcdctl without exposing them in the process list.
#
#   read_login   reads a line `USER:PASSWORD` from stdin and exports it as ETCDCTL_USER; fails if the line is empty

read_login() { IFS= read -r login && [ -n "$login" ] && { ETCDCTL_USER=$login; export ETCDCTL_USER; }; }
