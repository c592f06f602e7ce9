# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, host: host-2 }

tests:
  - name: people hear of the fence and of the writes
    given: { service.fenceOldMember: { recovery: recover-1, written: It has the key a. } }
    expect: { changes: [service.fenceOldMember: { host: host-2 }], notices: [It has the key a.] }

  - name: nobody hears of a host that another run has fenced
    given: { service.fenceOldMember: { recovery: '', written: '' } }
    expect: { outputs: { message: '' } }

  - name: a refusal ends the run, so that the worker can try again
    given: { service.fenceOldMember: { refused: It is another cluster. } }
    expect: { end: failed }
