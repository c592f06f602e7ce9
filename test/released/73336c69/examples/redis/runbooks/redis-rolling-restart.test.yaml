# yaml-language-server: $schema=../../../docs/runbook-test.schema.json
inputs: { cluster: cache }

given:
  before:
    margin: 2
    problems: []
    members:
      - { name: r1, host: h1, isLeader: true }
      - { name: r2, host: h2, isLeader: false }
      - { name: r3, host: h3, isLeader: false }
  cluster.inspect: { healthy: true, leader: r3 }
  redis.member: [{ leader: false }, { leader: false }, { leader: true }]

tests:
  - name: the replicas come first, and the primary hands over before its restart
    expect:
      changes:
        - redis.restart: { cluster: cache, host: h2 }
        - redis.restart: { host: h3 }
        - redis.failover: { host: h1 }
        - redis.restart: { host: h1 }
      outputs: { primary: r3 }

  - name: a replica that has become the primary meanwhile hands over too
    given:
      redis.member: [{ leader: true }, { leader: false }]
    expect:
      changes:
        - redis.failover: { host: h2 }
        - redis.restart: { host: h2 }
        - redis.restart: { host: h3 }
        - redis.restart: { host: h1 }

  - name: nothing is restarted while two servers lead
    given:
      before: { problems: [r1 and r2 each say that they lead.] }
    expect: { end: failed, message: r1 and r2 each say that they lead, changes: [] }

  - name: a primary without a replica is not restarted
    given:
      before: { margin: 0, problems: [] }
    expect: { end: failed, message: cache has no replica, changes: [] }

  - name: the primary is not restarted if the failover fails
    given:
      redis.failover: { fails: A replica has not caught up. }
    expect:
      end: waiting
      never: [redis.restart: { host: h1 }]

  - name: a replica that does not come back stops the run
    given:
      back: { healthy: false }
    expect:
      end: waiting
      message: r2 is not healthy after its restart
      changes: [redis.restart: { host: h2 }]
