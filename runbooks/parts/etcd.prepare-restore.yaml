# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.prepare-restore
internal: true
description: Stages the chosen data on the hosts, asks for approval and checks that the approval is still valid.
inputs:
  cluster: { type: cluster }
  choice: { type: output, of: recover.choose }
  plan: { type: output, of: recover.plan }
  approved: { type: boolean, description: Ask for approval only if the staged data is worse than what was chosen }
with:
  choice: ${{ vars.choice }}
  plan: ${{ inputs.plan }}
  host: ${{ inputs.plan.hosts[0] }}
  hosts: ${{ inputs.plan.hosts }}
steps:
  - id: first # If the policy would ask about the preparation, ask about the whole recovery instead.
    steps:
      - set: { choice: '${{ inputs.choice }}', point: '${{ inputs.choice.point }}', refusesLogin: false }
      - { id: expected, uses: recover.question }
      - call: etcd.ask-recovery
        with:
          question: ${{ steps.expected }}
          whenRequired: '${{ inputs.choice.way == "survivor" ? "disruption" : "change" }}'
  - id: programs # Install the members' etcd version on spares.
    forEach: inputs.plan.seats.filter(s, s.host in inputs.plan.newPrograms)
    as: node
    steps:
      - uses: etcd.binary.match
        with: { host: '${{ node.host }}', from: '${{ node.model }}' }
        undo: etcd.binary.restore
  - if: inputs.choice.way == "survivor"
    steps:
      - id: survivor
        call: etcd.try-survivor
        onFailure: pause
      - set: { choice: '${{ steps.survivor }}' }
  - set: # A manifest has the figures, so the approver can read while the data is staged.
      asksEarly: ${{ inputs.plan.backups.size() > 0 && !inputs.approved && !inputs.choice.planned }}
  - name: stage the data
    steps:
      - if: vars.asksEarly
        call: etcd.ask-early
        with: { question: '${{ steps.expected }}' }
      - name: read the large files # A damaged backup or a newer survivor changes the question.
        if: inputs.choice.way == "snapshot" && inputs.choice.survey.partial
        steps:
          - id: resurvey
            call: etcd.quorum-lost
            with: { verify: '${{ inputs.choice.named ? 0 : 1 }}' }
          - id: rechosen
            uses: recover.choose
            with:
              survey: ${{ steps.resurvey }}
              way: snapshot
              host: '${{ inputs.choice.named ? inputs.choice.host : "" }}'
              path: '${{ inputs.choice.named ? inputs.choice.path : "" }}'
              acknowledgeUnreachable: ${{ inputs.choice.acknowledgeUnreachable }}
              bump: ${{ inputs.choice.bump }}
              keys: ${{ inputs.choice.keys }}
              keepLeases: ${{ inputs.choice.keepLeases }}
              otherNames: ${{ inputs.choice.otherNames }}
              compare: ${{ inputs.choice.compare }}
              planes: ${{ inputs.choice.planes }}
          - set: { choice: '${{ steps.rechosen }}', point: '${{ steps.rechosen.point }}' }
          - { id: revised, uses: recover.question }
          - { if: vars.asksEarly, call: etcd.ask-early, with: { question: '${{ steps.revised }}' } }
      - if: vars.point.path != "" && vars.point.changesPath == "" && !inputs.choice.planned # More changes may be available.
        steps:
          - id: point
            uses: backup.point
            with: { clusterId: '${{ vars.point.clusterId }}', verify: false }
          - set: { point: '${{ steps.point }}' }
      - set:
          host: '${{ vars.point.path == "" ? vars.choice.host : vars.point.host }}'
          path: '${{ vars.point.path == "" ? vars.choice.path : vars.point.path }}'
      - id: changes
        name: apply the changes from the continuous backup
        if: vars.point.changesPath != ""
        with: { path: '${{ steps.fetched.paths[inputs.plan.hosts[0]] }}' }
        steps:
          - id: fetched
            uses: snapshot.distribute
            with:
              host: ${{ vars.host }}
              path: ${{ vars.path }}
              to: ${{ inputs.plan.hosts.take(1) }}
            undo: snapshot.discard
          - id: checked
            uses: snapshot.verify
            with: { sha256: '${{ steps.fetched.sha256 }}' }
          - assert:
              - that: steps.checked.ok
                else: 'This snapshot cannot be used: ${{ steps.checked.why }}'
          - id: applied
            uses: changes.apply
            with: { point: '${{ vars.point }}', orEarlier: '${{ !inputs.choice.planned }}' }
          - set:
              point: '${{ steps.applied.point.path == "" ? vars.point : steps.applied.point }}'
              host: ${{ inputs.plan.hosts[0] }}
              path: ${{ steps.applied.path }}
              refusesLogin: ${{ steps.applied.refusesLogin }}
      - id: sent # The copies go to work directories, so the cluster's data is not modified.
        uses: snapshot.distribute
        with:
          host: ${{ vars.host }}
          path: ${{ vars.path }}
          to: ${{ inputs.plan.hosts }}
          addHash: true # The approval request mentions this.
        undo: snapshot.discard
      - id: snapshot
        uses: snapshot.verify
        with:
          path: ${{ steps.sent.paths[inputs.plan.hosts[0]] }}
          sha256: ${{ steps.sent.sha256 }}
          others: ${{ inputs.plan.hosts }}
      - id: usable # This refuses a snapshot that failed verification.
        uses: recover.question
        with:
          point: ${{ vars.point }}
          sent: ${{ steps.sent }}
          snapshot: ${{ steps.snapshot }}
      - set: { replaced: '${{ steps.usable.replaced }}' }
      - if: steps.usable.replacesLeases
        steps:
          - id: leases
            uses: leases.replace
            with:
              path: ${{ steps.sent.paths[inputs.plan.hosts[0]] }}
              revision: ${{ steps.usable.revision }}
              patroni: ${{ inputs.plan.patroni }}
            undo: snapshot.discard
          - set: { replaced: '${{ steps.leases }}' }
      - id: question
        uses: recover.question
        with:
          replaced: ${{ vars.replaced }}
          sent: ${{ steps.sent }}
          snapshot: ${{ steps.snapshot }}
          point: ${{ vars.point }}
          refusesLogin: ${{ vars.refusesLogin }}
      - id: stage
        forEach: inputs.plan.seats
        as: node
        maxParallel: 10
        steps:
          - uses: etcd.restore.stage
            with:
              member: ${{ node.member }}
              host: ${{ node.host }}
              path: ${{ steps.question.paths[node.host] }}
              initialCluster: ${{ inputs.plan.initialCluster }}
              revision: ${{ steps.question.revision }}
              bumpBy: ${{ steps.question.bumpBy }}
            undo: snapshot.discard
    always:
      - if: vars.asksEarly && outcome in ["aborted", "cancelled"]
        uses: snapshot.discard
  - call: etcd.ask-recovery
    with:
      choice: ${{ inputs.choice }}
      question: ${{ steps.question }}
      approved: ${{ inputs.approved && steps.question.asChosen }}
  - set: { since: '${{ inputs.choice.way == "survivor" ? vars.choice.survey : inputs.choice.survey }}' }
  - id: meanwhile
    uses: recover.recheck
    with:
      hosts: '${{ inputs.choice.survey.lost ? inputs.choice.oldHosts : [] }}'
      clusterId: ${{ vars.since.clusterId }}
      knownIndex: ${{ vars.since.knownIndex }}
      logs: ${{ vars.since.hosts }}
      choice: ${{ vars.choice }}
  - name: the approval is still valid
    onFailure: rollback
    assert:
      - that: steps.meanwhile.problems.size() == 0
        else: >-
          ${{ inputs.cluster }} has changed since approval was requested, so more data could be lost than the request
          stated: ${{ steps.meanwhile.problems.join(' ') }} Run etcd-inspect.
outputs:
  choice: ${{ vars.choice }}
  restore: ${{ steps.question }}
  withData: ${{ steps.meanwhile.withData }} # A reboot may have started an empty member.
