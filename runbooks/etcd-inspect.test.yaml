# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

given:
  etcd.survey:
    summary: 2 of 3 members are healthy
    memberLines: [etcd-3 does not answer]
    hostLines: [host-3 is up]
    networkLines: [host-1 reaches host-3]
    etcd: { problems: [etcd-3 does not answer.] }
    unknown: [the clock of host-3]
    advice: [Start etcd-3.]
    runbooks: [etcd-start-members]
    next: { runbook: etcd-start-members }
    warnings: []
    backupVerdict: { summary: Yes. }
    findings: []
    history: { copies: [] }
    overview: { problem: etcd-3 is down. }

tests:
  - name: it reports what the survey found
    expect:
      calls: [etcd.survey: { cluster: demo, hash: true }]
      outputs:
        summary: 2 of 3 members are healthy
        members: [etcd-3 does not answer]
        hosts: [host-3 is up]
        network: [host-1 reaches host-3]
        problems: [etcd-3 does not answer.]
        unknown: [the clock of host-3]
        advice: [Start etcd-3.]
        runbooks: [etcd-start-members]
        next: { runbook: etcd-start-members }

  - name: an urgent finding is a problem, although all members are healthy
    given:
      etcd.survey:
        etcd: { problems: [] }
        findings: [{ severity: urgent, message: host-4 is back. }, { severity: upkeep, message: A disk is slow. }]
    expect: { outputs: { problems: [host-4 is back.] } }

  - name: it can leave the keys unread
    inputs: { hash: false }
    expect: { calls: [etcd.survey: { hash: false }] }

  - name: a survey that fails can be retried
    given: { etcd.survey: [refused: the worker has no key, {}] }
    decide: [retry]
    expect: { calls: [etcd.survey, etcd.survey] }
