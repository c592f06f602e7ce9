# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.start-again
internal: true
description: >-
  Starts a member that a recovery has stopped, unless other members have begun to serve without its writes. Raft would
  then overwrite one of the two histories.
inputs:
  cluster: { type: cluster }
  host: { type: string }
  member: { type: string, description: Empty on a spare }
  acknowledgeUnreachable: { type: list }
steps:
  - set: { ownWrites: '' }
  - if: inputs.member != ""
    steps:
      - id: compared
        uses: etcd.member.down
        with: { member: '${{ inputs.member }}' }
      - set: { ownWrites: '${{ steps.compared.ownWrites }}' }
  - if: inputs.member == "" # Only the data of a member in the inventory can be compared.
    steps:
      - id: others
        uses: etcd.inspect
        with: { hash: false }
      - if: steps.others.leader != ""
        set: { ownWrites: 'Other members have begun to serve, perhaps without its writes.' }
  - if: vars.ownWrites == ""
    uses: service.start
    with: { host: '${{ inputs.host }}', acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}' }
  - if: vars.ownWrites != ""
    notify: { message: 'etcd on ${{ inputs.host }} stays stopped. ${{ vars.ownWrites }} Run etcd-inspect.' }
