# yaml-language-server: $schema=../../../docs/action.schema.json
action: 1
name: haproxy.command
title: send a command to HAProxy
description: Sends one command to HAProxy's runtime API, and fails if the reply is not the expected one.
effect: change
timeout: 30s
inputs:
  host: { description: The host that runs HAProxy }
  command: { description: The command }
  reply:
    {
      description: A regular expression for a successful reply. Most commands reply with nothing,
      default: '^$',
    }
# HAProxy reports an error only as text: https://docs.haproxy.org/2.6/management.html#9.3
run: |
  socket=${INVENTORY_HOST_VAR_HAPROXY_SOCKET:?Set the variable haproxy_socket for this host in the inventory.}
  reply=$(echo "$INPUT_COMMAND" | socat -t 10 - "UNIX-CONNECT:$socket")
  if ! echo "$reply" | sed -n 1p | grep -E "$INPUT_REPLY" >/dev/null; then
    echo "HAProxy replied to \"$INPUT_COMMAND\": $reply" >&2
    exit 1
  fi
