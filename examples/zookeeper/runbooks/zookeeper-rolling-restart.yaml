runbook: 1
name: zookeeper-rolling-restart
title: Restart every ZooKeeper server, one at a time and the leader last

inputs:
  cluster: { type: cluster, description: The ensemble }

checks:
  - id: before
    uses: cluster.inspect

steps:
  - forEach: steps.before.members.sortedBy(m, m.isLeader)
    as: server
    steps:
      - uses: systemd.restart
        with:
          host: ${{ server.host }}
          unit: zookeeper
      - id: rejoined
        gate: cluster.inspect
        until: gate.healthy
        stable: 5s
