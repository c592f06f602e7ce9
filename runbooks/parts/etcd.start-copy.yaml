# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.start-copy
internal: true
description: Starts a member on another host from a copy of its data.
inputs:
  cluster: { type: cluster }
  member: { type: member }
  from: { type: host }
  to: { type: host }
with:
  host: ${{ inputs.to }}
  from: ${{ inputs.from }}
  to: ${{ inputs.to }}
steps:
  # The host may still be fenced from an earlier move. From now on, etcd must start here after a reboot.
  - id: allow
    name: '${{ inputs.to }}: unfence etcd'
    uses: service.enable
    undo:
      - id: booted
        uses: service.status
      - assert:
          - that: steps.booted.stopped
            else: >-
              etcd has started on ${{ inputs.to }}, for example after a reboot, so the data on ${{ inputs.from }} may be
              stale. Retry to finish the move.
      - uses: service.disable
  # A rollback is possible only while both hosts have identical data. Once the member has written data on its new host,
  # the old data is stale and must never be used again.
  - id: start
    name: '${{ inputs.member }}: start etcd on ${{ inputs.to }}'
    uses: service.start
    undo:
      - id: untouched
        uses: dir.same
      - assert:
          - that: steps.untouched.identical
            else: >-
              ${{ inputs.member }} has already written data on ${{ inputs.to }}, so the data on ${{ inputs.from }} is
              stale and must not be used. Fix the new host and retry, or move the member again.
      - uses: service.stop
      - id: stillUntouched
        uses: dir.same
      - assert:
          - that: steps.stillUntouched.identical
            else: >-
              ${{ inputs.member }} wrote data on ${{ inputs.to }} just before it stopped, so the data on
              ${{ inputs.from }} is stale and must not be used. Start etcd on ${{ inputs.to }} manually, or move the
              member again.
