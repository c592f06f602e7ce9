# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-reconfigure
title: Change settings, certificates, the data directory or a name, one member at a time
situation: You need to reconfigure or restart etcd
description: |
  The run can change the quota, compaction, timeouts, logging, feature gates, and client and peer certificates. Before
  any member is stopped, a throwaway etcd tests the new configuration on every host. The run also checks new
  certificates against the current ones, so that all members trust each other at all times. The previous configuration
  and certificates are kept next to the new ones, and a rollback restores them. With kubeadm, the settings also go
  into its ConfigMap, so that `kubeadm upgrade` keeps them. A single-member cluster is unavailable
  during the restart, so the run asks for approval first. It also asks before a change that a rollback may come too
  late for: a quota that the database already exceeds, turning off certificate authentication or fsync, and turning on
  compaction without a backup. It warns about a quota near the database's size, a lower request limit, an election
  timeout of less than 10 heartbeats, and turning compaction on or off. During a NOSPACE alarm, it runs only to raise
  the quota, and then clears the alarm.

  With `data-dir` or `wal-dir`, the run moves the data to that path on the same host and sets the old copy aside. A
  rollback moves the newest data back. With `name`, it renames a member. Both keep the member's ID and update the
  inventory.
inputs:
  cluster: { type: cluster, description: The cluster to change }
  settings:
    type: list
    choice: Changes
    default: []
    description: >-
      Settings as FLAG=VALUE, using etcd's flag names, such as quota-backend-bytes=8589934592. Values can contain
      commas. FLAG= removes a setting
  member:
    type: string
    pick: member
    default: ''
    description: 'The only member whose name, data-dir or wal-dir changes. Default: all members'
  certificates:
    type: string
    choice: Changes
    default: ''
    description: >-
      Directory on the worker machine with one subdirectory per host. Each file must have the same name as the file it
      replaces
  backup: { type: boolean, default: true, description: Take a verified backup first }
  approved:
    type: boolean
    default: false
    description: Approve in advance. Never applies to a quota that the database already exceeds
  soak: { type: duration, default: 5s, description: How long each member must stay healthy before moving on }
  maxLag: { type: integer, default: 100, min: 1, description: 'Maximum lag of a healthy member, in log entries' }
with:
  member: ${{ member.name }}
  host: ${{ member.host }}
  alone: ${{ steps.before.voters == 1 }}
  id: ${{ member.id }}
  clusterId: ${{ steps.before.clusterId }}
  soak: ${{ inputs.soak }}
  maxLag: ${{ inputs.maxLag }}
  settings: ${{ steps.plan.settings }}
  certificates: ${{ inputs.certificates }}

checks:
  - id: before
    call: etcd.can-spare
    with:
      full: ${{ inputs.settings.exists(s, s.startsWith("quota-backend-bytes=")) }}
  - id: plan
    uses: etcd.reconfigure.check
    with:
      settings: ${{ inputs.settings }}
      member: ${{ inputs.member }}
      certificates: ${{ inputs.certificates }}
    else: ${{ inputs.cluster }} cannot be reconfigured
  - name: the new quota ends the alarm
    if: steps.before.alarms.size() > 0
    assert:
      - that: '"quota-backend-bytes" in steps.plan.settings && steps.plan.moves.size() + steps.plan.renames.size() == 0'
        else: Only the quota can be changed during a NOSPACE alarm. etcd-inspect shows how to end it.
      - that: '!steps.plan.consequences.exists(c, c.code in ["quota-below-size", "quota-near-size", "quota-unchecked"])'
        else: The database would still be nearly full with that quota. etcd-inspect gives one that is large enough.

steps:
  - phase: Test the configuration on every host
  - set: # Old revisions survive in the backup. Nothing brings back exposed keys or unflushed writes.
      weakens: >-
        ${{ steps.plan.consequences.exists(c, c.code == "compaction-on" && !inputs.backup ||
        c.code in ["client-authentication-off", "peer-authentication-off", "fsync-off"]) }}
  - id: consent
    name: reconfigure ${{ inputs.cluster }}
    approve:
      covers: { harm: '${{ steps.before.voters == 1 ? "outage" : "disruption" }}' }
      whenRequired: '${{ steps.before.voters == 1 || steps.plan.stopsWrites || vars.weakens ? "" : "disruption" }}'
      inAdvance: inputs.approved && !steps.plan.stopsWrites
      consequences:
        - { if: steps.before.voters == 1, kind: problem, text: '${{ inputs.cluster }} has only one member.' }
        - ${{ steps.plan.consequences }}
        - kind: effect
          text: >-
            ${{ steps.before.voters == 1 ? "It will be unavailable while that member is stopped, usually for a few seconds."
            : "The members restart in turn." }}
        - { if: '!inputs.backup', kind: effect, text: No backup is taken first. }
        - kind: undo
          text: >-
            ${{ steps.plan.stopsWrites ? "You must then raise the quota by hand."
            : "If a step fails, you can roll back to the old settings." }}
        - if: vars.weakens && !steps.plan.stopsWrites
          kind: note
          brief: approving in advance
          text: To approve in advance, set approved=true. See "Approve settings that weaken etcd" in CHANGELOG.md.
  - set: { warnings: '${{ steps.plan.warnings }}', moved: '${{ [""].take(0) }}' }
  - name: compare the quota with the database again # It may have grown while the question was open.
    if: '"quota-backend-bytes" in steps.plan.settings'
    steps:
      - id: latest
        uses: etcd.reconfigure.check
        with: { settings: '${{ inputs.settings }}', certificates: '${{ inputs.certificates }}' }
      - set: { warnings: '${{ steps.latest.warnings }}' }
      - name: set the quota although the database has grown
        if: steps.latest.consequences.exists(c, !steps.plan.consequences.exists(p, p.code == c.code))
        approve:
          covers: { harm: disruption }
          consequences: ${{ steps.latest.consequences.filter(c, c.code.startsWith("quota-")) }}
  - if: vars.warnings.size() > 0
    notify:
      message: "WARNING for ${{ inputs.cluster }}: ${{ vars.warnings.join(' ') }}"
  - if: inputs.backup
    uses: etcd.backup
    with: { onSpare: true }
    onFailure: fail
  - id: trials # Test on every host first to catch problems before any member is stopped.
    forEach: steps.plan.order
    as: member
    steps:
      - call: etcd.try-settings
        onFailure: rollback

  - if: steps.plan.renames.size() > 0 # A rollback writes the old name again.
    uses: hosts.file
    undo: hosts.file

  - phase: Reconfigure one member at a time
  - id: members
    forEach: steps.plan.order
    as: member
    steps:
      - set: { name: '${{ (steps.plan.renames.map(r, r.member == member.name, r.name) + [member.name])[0] }}' }
      - forEach: steps.plan.moves.filter(m, m.member == member.name)
        as: move
        steps:
          - uses: dir.move.prepare
            with: { place: '${{ move.place }}', keep: '${{ move.keep }}' }
          - id: warm # A copy of a running member only speeds up the final one.
            name: '${{ member.name }}: pre-copy the data to ${{ move.place.dataDir }}'
            uses: dir.copy
            with: { from: '${{ member.host }}', to: '${{ member.host }}', place: '${{ move.place }}', exact: false }
            timeout: 4h
      - call: etcd.hand-over
        with:
          full: ${{ steps.before.alarms.size() > 0 }}
      - call: etcd.stop
        with:
          full: ${{ steps.before.alarms.size() > 0 }}
          settings: ${{ steps.plan.settings }}
          newCertificates: ${{ inputs.certificates != "" }}
          renamed: ${{ steps.plan.renames.exists(r, r.member == member.name) }}
      - if: inputs.certificates != ""
        call: etcd.put-certificates
      - id: configuration
        if: steps.plan.settings.size() > 0
        uses: etcd.config.set
        undo: etcd.config.restore
      - id: naming
        forEach: steps.plan.renames.filter(r, r.member == member.name)
        as: rename
        steps:
          - uses: etcd.config.set
            with: { settings: '${{ rename.settings }}' }
            undo: etcd.config.restore
          - id: record
            uses: inventory.update
            with: { name: '${{ rename.name }}' }
            undo:
              - uses: inventory.update
                with: { member: '${{ rename.name }}', name: '${{ member.name }}' }
      - id: data # Last, because restoring the configuration is safe only behind this step's fence.
        forEach: steps.plan.moves.filter(m, m.member == member.name)
        as: move
        steps:
          - id: relocated
            call: etcd.move-data
            with:
              member: ${{ vars.name }}
              former: ${{ move.former }}
              place: ${{ move.place }}
              settings: ${{ move.settings }}
          - set:
              moved: >-
                ${{ vars.moved + [member.host + ': ' + move.settings.map(flag, flag + '=' + move.settings[flag]).join(', ') +
                '; the old data of ' + move.former.dataDir + ' is now in ' + steps.relocated.aside] }}
      - call: etcd.start
        with:
          full: ${{ steps.before.alarms.size() > 0 }}
      - id: writable # An alarm does not clear by itself, so do not wait for the next gate to time out.
        name: ${{ inputs.cluster }} still accepts writes
        if: steps.plan.stopsWrites
        gate: etcd.inspect
        with: { hash: false }
        until: gate.alarms.size() == 0
        stable: 5s
        timeout: 20s
        else: >-
          ${{ inputs.cluster }} rejects all writes, and a rollback cannot restart members during an alarm. Abort, then run
          etcd-inspect for the steps to raise the quota on ${{ member.host }}
      - call: etcd.healthy-again
        with:
          member: ${{ vars.name }}
          full: ${{ steps.before.alarms.size() > 0 }}
  - name: clear the NOSPACE alarm
    if: steps.before.alarms.size() > 0
    steps:
      - uses: etcd.alarm.disarm
        noReturn: With the old quota, the cluster would reject writes again.
      - uses: etcd.probe.write
        retry: { attempts: 3, interval: 1s }
  - call: etcd.same-data
  - id: renamed
    forEach: steps.plan.renames
    as: rename
    steps:
      - id: others # etcd reads initial-cluster only when it has no data, so no restart is needed.
        forEach: rename.others
        as: other
        with: { host: '${{ other.host }}' }
        steps:
          - name: '${{ other.host }}: put ${{ rename.name }} into initial-cluster'
            uses: etcd.config.set
            with: { settings: '${{ other.settings }}' }
            undo: etcd.config.restore
      - id: told
        call: etcd-after-change
  - if: steps.plan.byKubeadm && steps.plan.settings.size() > 0
    name: keep the settings when kubeadm upgrades the cluster
    skippable: true
    steps:
      - id: kubeadm
        uses: kubeadm.settings.read
        retry: { attempts: 5, interval: 2s } # An API server needs a moment after its member has restarted.
      - if: steps.kubeadm.host != ""
        uses: kubeadm.settings.set
        with: { host: '${{ steps.kubeadm.host }}' }
        retry: { attempts: 3, interval: 2s }
        undo:
          - uses: kubeadm.settings.set
            with: { host: '${{ steps.kubeadm.host }}', settings: '${{ steps.kubeadm.settings }}' }

outputs:
  summary: >-
    ${{ steps.plan.order.size() > 0 ? "The new configuration is in effect on " + steps.plan.order.map(m,
    m.name).join(", ") + "." : "No member of " + inputs.cluster + " needed a change." }}
  highlights: [settings, moved, renamed]
  settings: ${{ steps.plan.settings }}
  moved: ${{ vars.moved }}
  renamed: "${{ steps.plan.renames.map(r, r.member + ' to ' + r.name) }}"
  certificates: ${{ inputs.certificates }}
  members: ${{ steps.plan.order.map(m, m.name) }}
  warnings: ${{ vars.warnings }}
