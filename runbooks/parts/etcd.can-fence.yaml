# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.can-fence
internal: true
description: Checks that a member can be prevented from running again. Returns the outputs of etcd.member.down.
inputs:
  cluster: { type: cluster }
  member: { type: member }
  host: { type: string, description: The member's host }
  acknowledged: { type: string, description: Host on which etcd is confirmed to stay stopped. Empty if there is none }
checks:
  - id: old
    uses: etcd.member.down
    with:
      member: ${{ inputs.member }}
  - name: ${{ inputs.member }} can be fenced
    assert:
      - that: inputs.acknowledged in ["", inputs.host]
        else: >-
          acknowledgeUnreachable lists ${{ inputs.acknowledged }}, but ${{ inputs.member }} is on ${{ inputs.host }}.
      - that: steps.old.sshReachable || steps.old.reachedFrom.size() == 0 && !steps.old.answers
        else: >-
          ${{ inputs.member }} may still be running, but SSH cannot reach its host: ${{ steps.old.why }}
          Make ${{ inputs.host }} reachable so that etcd can be fenced.
      - that: steps.old.sshReachable || inputs.acknowledged == inputs.host
        else: >-
          Cannot fence etcd on ${{ inputs.host }}: ${{ steps.old.why }} Make sure that the host is off and stays off,
          then run again with acknowledgeUnreachable: ${{ inputs.host }}.
outputs: ${{ steps.old }}
