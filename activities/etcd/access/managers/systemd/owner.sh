#!/bin/sh
# Prints the USER:GROUP that etcd runs as, or nothing if that is unknown.
# Arguments: UNIT, DATA-DIRECTORY.
#
# A unit that runs as root may start etcd through a program that switches user. A dynamic user exists only while its
# unit is running.
# Source: systemd.exec(5), `User=` and `DynamicUser=`.

unit=$1 data=$2
. ../owner-functions.sh

user=$(systemctl show --property=User "$unit" | sed 's/^User=//')
group=$(systemctl show --property=Group "$unit" | sed 's/^Group=//')
if [ "${user:-root}" != root ] && own=$(id -gn "$user" 2>/dev/null); then found "$user:${group:-$own}"; fi
found "$(of_data)"
found "root:${group:-root}"
found_own_user
