# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.can-fence
description: Checks that a member can be kept from running again. Its outputs are those of etcd.member.down.
inputs:
  cluster: { type: cluster }
  member: { type: member }
  host: { type: string, description: Its host }
  acknowledged: { type: string, description: 'The host where a person confirms that etcd stays stopped, or empty' }
checks:
  - id: old
    uses: etcd.member.down
    with:
      member: ${{ inputs.member }}
  - name: ${{ inputs.member }} can be fenced
    assert:
      - that: inputs.acknowledged in ["", inputs.host]
        else: >-
          acknowledgeUnreachable names ${{ inputs.acknowledged }}, but ${{ inputs.member }} is on ${{ inputs.host }}.
      - that: steps.old.sshReachable || steps.old.reachedFrom.size() == 0 && !steps.old.answers
        else: >-
          ${{ inputs.member }} may still run, but SSH cannot reach its host: ${{ steps.old.why }}
          Make ${{ inputs.host }} reachable, so that its etcd can be fenced.
      - that: steps.old.sshReachable || inputs.acknowledged == inputs.host
        else: >-
          The etcd on ${{ inputs.host }} cannot be fenced: ${{ steps.old.why }} Make sure that the host is off and stays
          off, then start again with acknowledgeUnreachable: ${{ inputs.host }}.
outputs: ${{ steps.old }}
