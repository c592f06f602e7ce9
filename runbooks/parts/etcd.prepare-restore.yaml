# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.prepare-restore
internal: true
description: Stages the chosen data on the hosts, asks for approval and checks that the approval is still valid.
inputs:
  cluster: { type: cluster }
  decision: { type: output, of: recover.revise }
with:
  decision: ${{ vars.decision }}
  plan: ${{ inputs.decision.progress.plan }}
  hosts: ${{ inputs.decision.progress.plan.hosts }}
steps:
  - set: { decision: '${{ inputs.decision }}' }
  - id: first # If the policy would ask about the preparation, ask about the whole recovery instead.
    steps:
      - call: etcd.ask-recovery
        with:
          decision: ${{ inputs.decision }}
          whenRequired: >-
            ${{ inputs.decision.question.asksFirst ? "" : inputs.decision.stopsFirst ? "disruption" : "change" }}
  - id: programs # Install the members' etcd version on spares.
    forEach: inputs.decision.progress.plan.seats.filter(s, s.host in inputs.decision.progress.plan.newPrograms)
    as: node
    steps:
      - uses: etcd.binary.match
        with: { host: '${{ node.host }}', from: '${{ node.model }}' }
        undo: etcd.binary.restore
  - if: inputs.decision.stopsFirst
    steps:
      - { id: survivor, call: etcd.read-members, onFailure: pause }
      - set: { decision: '${{ steps.survivor }}' }
  - name: stage the data
    steps:
      - if: inputs.decision.question.asksEarly
        call: etcd.ask-early
      - name: read the large files
        if: '!inputs.decision.stopsFirst && inputs.decision.survey.partial && inputs.decision.request.point == null'
        steps:
          - { id: reread, call: etcd.read-backups }
          - set: { decision: '${{ steps.reread }}' }
      - if: vars.decision.restore.point.path != ""
        steps:
          - { id: changed, call: etcd.apply-changes }
          - set: { decision: '${{ steps.changed }}' }
      - { id: staged, call: etcd.stage-data }
      - set: { decision: '${{ steps.staged }}' }
    always:
      - if: inputs.decision.question.asksEarly && outcome in ["aborted", "cancelled"]
        uses: snapshot.discard
  - call: etcd.ask-recovery
  - id: meanwhile
    uses: recover.recheck
  - name: the approval is still valid
    onFailure: rollback
    assert:
      - that: steps.meanwhile.problems.size() == 0
        else: >-
          ${{ inputs.cluster }} has changed since approval was requested, so more data could be lost than the request
          stated: ${{ steps.meanwhile.problems.join(' ') }} Run etcd-inspect.
outputs:
  decision: ${{ vars.decision }}
  withData: ${{ steps.meanwhile.withData }} # A reboot may have started an empty member.
