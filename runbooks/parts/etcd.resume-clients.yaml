# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.resume-clients
internal: true
description: Backs up a restored cluster, releases its locks and updates everything that depends on its members.
inputs:
  cluster: { type: cluster }
  decision: { type: output, of: recover.revise }
  stoppedAt: { type: string, default: '', description: A time at which the old cluster had stopped }
steps:
  - set:
      silent: ${{ inputs.decision.survey.controlPlane.unreachable.filter(h, !(h in inputs.decision.survey.unreachable)) }}
  - parallel: # Run in parallel, so that a dead host in one step does not delay the other.
      - id: saved
        call: etcd.try-backup
      - id: locks
        call: etcd.release-locks
        with:
          replaced: ${{ inputs.decision.restore.replaced }}
          stoppedAt: ${{ inputs.stoppedAt }}
          mayBeHeld: ${{ inputs.decision.source.kind == "start" }}
      - id: told
        if: vars.silent.size() == 0
        call: etcd-after-change
      - if: vars.silent.size() > 0 # A control plane host that cannot be reached must not hold up the others.
        call: etcd-after-change
        rescue:
          - notify:
              { message: 'Not everything that depends on ${{ inputs.cluster }} was updated: ${{ failure.message }}' }
outputs:
  backup: ${{ steps.saved.path }}
  backupHost: ${{ steps.saved.host }}
  patroni: ${{ steps.locks.outcomes }}
  patroniAdvice: ${{ steps.locks.advice }}
