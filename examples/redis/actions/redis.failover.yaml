# yaml-language-server: $schema=../../../docs/action.schema.json
action: 1
name: redis.failover
title: fail over to a replica
description: |
  Pauses writes to the primary on a host until all replicas have caught up, then tells Sentinel to promote one of them.
  Does nothing if the server is a replica.
effect: change
timeout: 3m
inputs:
  cluster: { description: The cluster }
  host: { description: The primary's host }
  password: { description: The Redis and Sentinel password, secret: true, default: 'env:REDIS_PASSWORD' }
# With SENTINEL FAILOVER alone, the old primary would acknowledge writes that are then lost.
# https://redis.io/docs/latest/commands/client-pause/
# https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/#sentinel-commands
run: |
  export REDISCLI_AUTH="$INPUT_PASSWORD"
  ask() { timeout 5 redis-cli -h "$INVENTORY_HOST_ADDRESS" -p "$@" | tr -d '\r' || true; } # Callers check the reply.
  redis() { ask "${INVENTORY_HOST_VAR_REDIS_PORT:-6379}" "$@"; }
  name=${INVENTORY_CLUSTER_VAR_SENTINEL_NAME:-mymaster}
  sentinel() { ask "${INVENTORY_HOST_VAR_SENTINEL_PORT:-26379}" sentinel "$1" "$name"; }
  fail() { echo "$1" >&2; exit 1; }
  must() { said=$("$@"); [ "${said%% *}" = OK ] || fail "$* returned: $said"; }
  within() {
    end=$(($(date +%s) + $1))
    until "$2"; do [ "$(date +%s)" -lt $end ] || fail "$3"; sleep 0.1; done
  }

  case $(redis role | sed -n 1p) in
    slave) exit 0 ;;
    master) ;;
    *) fail "Could not determine whether this server is the primary." ;;
  esac
  has_candidate() { sentinel replicas | sed -n '/^flags$/{n;p;}' | grep -x slave >/dev/null; }
  within 30 has_candidate "Sentinel has no replica to promote."
  former=$(sentinel get-master-addr-by-name)
  [ -n "$former" ] || fail "Sentinel did not report a primary."

  trap 'redis client unpause >/dev/null' EXIT
  must redis client pause 60000 write
  # ROLE prints the role, the offset, and for each replica its address, port and offset.
  offset=$(redis role | sed -n 2p)
  caught_up() {
    redis role | awk -v all="$offset" 'NR > 2 && NR % 3 == 2 && $1 < all { late = 1 } END { exit late || NR < 5 }'
  }
  within 10 caught_up "A replica has not caught up. The primary was not changed."

  must sentinel failover
  promoted() { next=$(sentinel get-master-addr-by-name); [ -n "$next" ] && [ "$next" != "$former" ]; }
  within 30 promoted "Sentinel has not promoted a replica. If it does so later, writes until then will be lost."
  must redis replicaof $next
  must redis config rewrite
  # Disconnect the clients so that they query Sentinel for the new primary.
  redis client kill type normal >/dev/null
