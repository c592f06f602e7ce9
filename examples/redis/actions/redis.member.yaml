# yaml-language-server: $schema=../../../docs/action.schema.json
action: 1
name: redis.member
title: check server health
description: Reports whether the Redis server on a host is serving in the role that Sentinel expects, and if not, why.
effect: read
timeout: 15s
inputs:
  cluster: { description: The cluster }
  host: { description: The server's host }
  password: { description: The Redis and Sentinel password, secret: true, default: 'env:REDIS_PASSWORD' }
outputs:
  healthy: { type: boolean, description: The server is the primary or is replicating from the primary }
  down: { type: boolean, description: Nothing is listening on the server's port }
  leader: { type: boolean, description: The server reports that it is the primary }
  why: { description: Why the server is unhealthy }
  finding: { description: The code of the problem if the kind has a remedy for it }
  version: { description: The Redis version }
# Field reference: https://redis.io/docs/latest/commands/info/
run: |
  export REDISCLI_AUTH="$INPUT_PASSWORD" LC_ALL=C
  ask() { timeout 4 redis-cli -h "$INVENTORY_HOST_ADDRESS" -p "$@" 2>&1 | tr -d '\r' || true; } # An error is a reply.
  port=${INVENTORY_HOST_VAR_REDIS_PORT:-6379} name=${INVENTORY_CLUSTER_VAR_SENTINEL_NAME:-mymaster}
  info=$(ask "$port" info)
  field() { printf '%s\n' "$info" | sed -n "s/^$1://p"; }
  watched=$(ask "${INVENTORY_HOST_VAR_SENTINEL_PORT:-26379}" sentinel master "$name")
  sentinel() { printf '%s\n' "$watched" | sed -n "/^$1\$/{n;p;q;}"; }

  why= finding= down=false leader=false healthy=false
  [ "$(field role)" != master ] || leader=true
  case $info in *'Connection refused') down=true ;; esac
  if [ $down = true ]; then why="nothing is listening on its port"
  elif [ -z "$(field role)" ]; then why="Redis is not responding or rejected the password"
  elif [ "$(field loading)" != 0 ]; then why="it is loading its data"
  elif [ -z "$(sentinel flags)" ]; then why="its Sentinel is not responding or does not recognize sentinel_name"
  elif [ "$(sentinel flags)" != master ]; then why="its Sentinel flags the primary as $(sentinel flags)"
  elif [ $leader = true ]; then
    [ "$(sentinel runid)" = "$(field run_id)" ] || why="its Sentinel reports a different primary"
  elif [ "$(field master_link_status)" != up ]; then why="its connection to the primary is down"
  elif [ "$(field master_host):$(field master_port)" != "$(sentinel ip):$(sentinel port)" ]; then
    why="it is not replicating from the primary that its Sentinel reports"
  fi
  if [ $down = true ] && [ "$(sentinel flags)" = master ] &&
    [ "$(timeout 3 redis-cli -h "$(sentinel ip)" -p "$(sentinel port)" role 2>&1 | sed -n 1p)" = master ]; then
    finding=replica-stopped
  fi
  [ -n "$why" ] || healthy=true
  printf '{"healthy":%s,"down":%s,"leader":%s,"why":"%s","finding":"%s","version":"%s"}\n' \
    $healthy $down $leader "$why" "$finding" "$(field redis_version)"
