# yaml-language-server: $schema=../../../docs/action.schema.json
action: 1
name: haproxy.server
title: read the state of an HAProxy server
description: Reads one server's line in HAProxy's statistics. Fails if HAProxy does not have the backend.
effect: read
inputs:
  host: { description: The host that runs HAProxy }
  server: { description: 'The server, as BACKEND/NAME' }
outputs:
  exists: { type: boolean, description: Whether the backend has this server }
  status: { description: 'Starts with UP, DOWN or MAINT, for example. Empty if the server does not exist' }
  sessions: { type: integer, description: The number of open sessions }
# The columns are pxname (1), svname (2), scur (5) and status (18): https://docs.haproxy.org/2.6/management.html#9.1
run: |
  socket=${INVENTORY_HOST_VAR_HAPROXY_SOCKET:?Set the variable haproxy_socket for this host in the inventory.}
  stats=$(echo 'show stat' | socat -t 10 - "UNIX-CONNECT:$socket")
  echo "$stats" | awk -F, -v server="$INPUT_SERVER" '
    $1 "/" $2 == server { exists = 1; sessions = $5; status = $18 }
    $2 == "BACKEND" && index(server, $1 "/") == 1 { backend = 1 }
    END {
      if (!backend) { print "HAProxy has no backend for " server > "/dev/stderr"; exit 1 }
      printf "{\"exists\": %s, \"status\": \"%s\", \"sessions\": %d}\n", exists ? "true" : "false", status, sessions
    }'
