# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-update-inventory
title: Update the inventory after changes that were made by hand
situation: The inventory is out of date
listed: diagnosis
description: |
  Use this when someone has renamed a member, moved its data, or changed its ports or URLs by hand. The run finds each
  member by its process and its ID, and writes what is in force to the inventory. It changes nothing on the hosts, and
  works without quorum. It asks first if a directory that the inventory gives up has writes that the member's data
  lacks. If load balancers or clients still have the old URLs, run etcd-after-change afterwards.
inputs:
  cluster: { type: cluster, description: The cluster that has changed }

checks:
  - id: found
    uses: etcd.locate

steps:
  - id: consent
    name: stop looking at the former directories
    if: steps.found.leftBehind.size() > 0
    onFailure: fail
    approve:
      consequences:
        - { kind: problem, text: "${{ steps.found.leftBehind.join(' ') }}" }
        - { kind: change, text: update the inventory. Later inspections do not look at the former directories. }
        - { kind: undo, text: No data is changed or deleted. }
  - id: updates
    forEach: steps.found.updates
    as: update
    steps:
      - name: 'inventory: update ${{ update.to.member + update.to.spare }}'
        uses: inventory.update
        with:
          member: ${{ update.to.member }}
          spare: ${{ update.to.spare }}
          name: ${{ update.to.name }}
          etcd: ${{ update.to.etcd }}
        undo:
          - uses: inventory.update
            with:
              member: ${{ update.back.member }}
              spare: ${{ update.back.spare }}
              name: ${{ update.back.name }}
              etcd: ${{ update.back.etcd }}

outputs:
  summary: >-
    ${{ steps.found.updates.size() > 0 ? "The inventory of " + inputs.cluster + " is corrected." :
    "Nothing was found to correct in the inventory of " + inputs.cluster + "." }}
  highlights: [corrected, leftBehind, unchecked]
  corrected: ${{ steps.found.differences }}
  leftBehind: ${{ steps.found.leftBehind }}
  unchecked: ${{ steps.found.unchecked }}
