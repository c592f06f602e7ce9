# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.release-locks
internal: true
description: After a restore, ends the replaced leases on time and gives Patroni a primary. A failure leaves the locks held.
inputs:
  cluster: { type: cluster }
  replaced: { type: output, of: leases.replace }
  stoppedAt: { type: string, description: A time at which the old cluster had stopped }
  mayBeHeld: { type: boolean, default: false, description: An earlier run may have put Patroni on hold }
steps:
  - set: { patroni: '${{ [""].take(0) }}', advice: '${{ [""].take(0) }}' }
  - if: inputs.replaced.leases.size() > 0
    uses: leases.end
    with: { leases: '${{ inputs.replaced.leases }}', stoppedAt: '${{ inputs.stoppedAt }}' }
    retry: { attempts: 3 }
    rescue:
      - notify: { message: 'The restored leases of ${{ inputs.cluster }} will expire late: ${{ failure.message }}' }
  - if: inputs.mayBeHeld || inputs.replaced.census.patroni.size() > 0
    name: resume Patroni
    steps:
      - id: resumed
        uses: patroni.resume
        retry: { attempts: 3 }
      - set: { patroni: '${{ steps.resumed.outcomes }}', advice: '${{ steps.resumed.advice }}' }
    rescue:
      - set:
          advice:
            - >-
              Patroni may have no primary: ${{ failure.message }} Fix the problem, then run
              `quorate run etcd-resume-patroni -c ${{ inputs.cluster }}`.
  - if: vars.advice.size() > 0
    notify: { message: "${{ vars.advice.join(' ') }}" }
outputs:
  outcomes: ${{ vars.patroni }}
  advice: ${{ vars.advice }}
