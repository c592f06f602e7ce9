# yaml-language-server: $schema=../../docs/policy.schema.json
windows:
  - name: weekend
    clusters: env=prod
    open: Sat,Sun 02:00-06:00
    zone: Europe/Berlin

freezes:
  - name: year-end
    clusters: env=prod
    from: 2027-12-20
    until: 2028-01-03 08:00
    zone: Europe/Berlin
    reason: Few people are on call
