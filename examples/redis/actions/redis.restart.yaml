# yaml-language-server: $schema=../../../docs/action.schema.json
action: 1
name: redis.restart
title: restart Redis
description: Restarts the Redis server on a host. Its Sentinel keeps running.
effect: disrupt
timeout: 10m
inputs:
  cluster: { description: The cluster }
  host: { description: The server's host }
run: |
  sh -ec "${INVENTORY_CLUSTER_VAR_RESTART:-systemctl restart redis-server.service}"
