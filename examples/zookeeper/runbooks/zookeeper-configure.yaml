runbook: 1
name: zookeeper-configure
title: Roll out zoo.cfg one server at a time, and roll back if one does not rejoin

inputs:
  cluster: { type: cluster, description: The ensemble }
  maxClients: { type: integer, default: 60, description: Connections allowed from one address }

checks:
  - id: before
    uses: cluster.inspect

steps:
  - phase: Roll out, the leader last
    onFailure: rollback
  - forEach: steps.before.members.sortedBy(m, m.isLeader)
    as: server
    with:
      host: ${{ server.host }}
      path: /etc/zookeeper/conf/zoo.cfg
      unit: zookeeper
    steps:
      - id: config
        uses: file.write
        with:
          content: ${{ template('zoo.cfg') }}
        undo: file.restore
      - if: steps.config.changed
        uses: systemd.restart
        undo:
          - uses: file.restore
          - uses: systemd.restart
          - gate: cluster.inspect
            until: gate.healthy
      - id: rejoined
        gate: cluster.inspect
        until: gate.healthy
        stable: 5s
        timeout: 2m
