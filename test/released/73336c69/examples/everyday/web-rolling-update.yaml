runbook: 1
name: web-rolling-update
title: Update the web servers in batches
inputs:
  web: { type: hosts, default: web, description: The web servers }
  balancers: { type: hosts, default: balancers, description: The HAProxy hosts }
  serial: { type: integer, default: 2, min: 1, description: How many servers to update at a time }
  version: { type: string, description: The release to deploy }
steps:
  - forEach: inputs.web
    as: server
    batch: ${{ inputs.serial }}
    with:
      host: ${{ server }}
    steps:
      - forEach: inputs.balancers
        as: lb
        steps:
          - uses: host.run.change
            with: { host: '${{ lb }}', run: [lbctl, disable, '${{ server }}'] }
            undo:
              - uses: host.run.change
                with: { run: [lbctl, enable, '${{ server }}'] }
      - id: config
        uses: file.write
        with:
          path: ${{ inventory.hosts[server].vars.config }}
          content: |
            ServerName ${{ server }}
            SetEnv RELEASE ${{ inputs.version }}
        undo: [{ uses: file.restore }, { uses: host.run.change, with: { run: [webctl, restart] } }]
      - if: steps.config.changed
        uses: host.run.change
        with: { run: [webctl, restart] }
      - gate: host.run.read
        with: { run: [webctl, status] }
        until: gate.exitCode == 0
        timeout: 80s
      - forEach: inputs.balancers
        as: lb
        steps:
          - uses: host.run.change
            with: { host: '${{ lb }}', run: [lbctl, enable, '${{ server }}'] }
