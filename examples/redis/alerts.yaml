# Quorate diagnoses the cluster in the "cluster" label of these alerts, and proposes the remedy.
rules:
  - match: { alertname: Redis* }
