# yaml-language-server: $schema=../../../docs/kind.schema.json
kind: 1
name: redis
title: Redis with Sentinel
rule: primary
member: redis.member
spare: redis.spare
findings:
  replica-stopped:
    advice: Start it. It then catches up with the primary.
    runbook: redis-start-replica
    inputs: { member: '${{ member }}' }
  # https://redis.io/docs/latest/operate/oss_and_stack/management/replication/
  member-down:
    advice: Wait until Sentinel reports a working primary. A primary that restarts without its data empties the replicas.
