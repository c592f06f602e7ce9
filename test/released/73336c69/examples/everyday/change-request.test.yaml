inputs: { changeId: CR-7, api: 'http://changes.test' }
tests:
  - name: a reviewer who is late is reminded
    decide: [{ approve: review, after: 45s }]
    expect:
      notices: ['Apply CR-7?']
      changes:
        - http.request.change: { json: { id: CR-7 } }
  - name: a no applies nothing
    decide: [reject]
    expect: { end: failed, changes: [] }
  - name: nor does silence
    decide: [expire]
    expect: { end: failed, changes: [] }
