# yaml-language-server: $schema=../../../docs/action.schema.json
action: 1
name: redis.spare
title: see whether Redis can do without the server
description: A replica can be spared while the Sentinels have their quorum, and the primary takes writes without it.
effect: read
timeout: 15s
inputs:
  cluster: { description: The cluster }
  host: { description: The host of the server }
  password: { description: The password of Redis and Sentinel, secret: true, default: 'env:REDIS_PASSWORD' }
outputs:
  spare: { type: boolean, description: Clients can write without the server }
  why: { description: Why not }
# min-replicas-to-write: https://redis.io/docs/latest/operate/oss_and_stack/management/replication/
stopOnError: true
run: |
  export REDISCLI_AUTH="$INPUT_PASSWORD"
  sentinel() {
    timeout 3 redis-cli -h "$INVENTORY_HOST_ADDRESS" -p "${INVENTORY_HOST_VAR_SENTINEL_PORT:-26379}" \
      sentinel "$1" "${INVENTORY_CLUSTER_VAR_SENTINEL_NAME:-mymaster}"
  }
  refuse() { printf '{"spare":false,"why":"%s."}\n' "$1"; exit 0; }

  sentinel ckquorum | grep -q '^OK' || refuse "its Sentinel does not confirm that the Sentinels have a quorum"
  set -- $(sentinel get-master-addr-by-name)
  needed=$(timeout 3 redis-cli -h "$1" -p "$2" config get min-replicas-to-write | sed -n 2p)
  good=$(timeout 3 redis-cli -h "$1" -p "$2" info replication | tr -d '\r' | sed -n 's/^min_slaves_good_slaves://p')
  [ -n "$needed" ] || refuse "the primary does not say how many replicas it needs"
  [ "$needed" = 0 ] || [ "${good:-0}" -gt "$needed" ] ||
    refuse "the primary would refuse writes, because min-replicas-to-write is $needed"
  echo '{"spare":true,"why":""}'
