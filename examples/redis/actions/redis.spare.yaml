# yaml-language-server: $schema=../../../docs/action.schema.json
action: 1
name: redis.spare
title: check that the server can be stopped safely
description: Checks that the Sentinels have quorum and that the primary would accept writes without this replica.
effect: read
timeout: 15s
inputs:
  cluster: { description: The cluster }
  host: { description: The server's host }
  password: { description: The Redis and Sentinel password, secret: true, default: 'env:REDIS_PASSWORD' }
outputs:
  spare: { type: boolean, description: Clients can write without the server }
  why: { description: Why the server cannot be stopped }
# min-replicas-to-write: https://redis.io/docs/latest/operate/oss_and_stack/management/replication/
run: |
  export REDISCLI_AUTH="$INPUT_PASSWORD"
  sentinel() {
    timeout 3 redis-cli -h "$INVENTORY_HOST_ADDRESS" -p "${INVENTORY_HOST_VAR_SENTINEL_PORT:-26379}" \
      sentinel "$1" "${INVENTORY_CLUSTER_VAR_SENTINEL_NAME:-mymaster}"
  }
  refuse() { printf '{"spare":false,"why":"%s."}\n' "$1"; exit 0; }

  sentinel ckquorum | grep '^OK' >/dev/null || refuse "its Sentinel did not confirm that the Sentinels have quorum"
  set -- $(sentinel get-master-addr-by-name)
  needed=$(timeout 3 redis-cli -h "$1" -p "$2" config get min-replicas-to-write | sed -n 2p) || true
  good=$(timeout 3 redis-cli -h "$1" -p "$2" info replication | tr -d '\r' | sed -n 's/^min_slaves_good_slaves://p') ||
    true
  [ -n "$needed" ] || refuse "the primary did not report how many replicas it needs"
  [ "$needed" = 0 ] || [ "${good:-0}" -gt "$needed" ] ||
    refuse "the primary would reject writes because min-replicas-to-write is $needed"
  echo '{"spare":true,"why":""}'
