# Alerts for Quorate workers. docs/how-to/monitor.md explains them; alerts.test.yaml tests them.
# All workers report the same values for runs and clusters, so these rules pick one value instead of summing.
groups:
  - name: quorate-workers
    rules:
      - alert: QuorateNoWorker
        expr: absent(quorate_worker_ready == 1)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: No worker is ready, so runs cannot progress and no backups are being taken.
          action: Start a worker, or run `quorate doctor` on a worker host.

      - alert: QuorateWorkerCheckFails
        expr: quorate_worker_check_ok == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Check "{{ $labels.check }}" is failing on {{ $labels.instance }}.
          action: Check the worker's log, or run `quorate doctor` on its host.

      - alert: QuorateWorkerBlind
        expr: quorate_worker_knows == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot report on {{ $labels.what }}.'
          action: Check the worker's log, or run `quorate doctor` on its host.

      - alert: QuorateVersionsDiffer
        expr: count(count by (version) (quorate_worker_info)) > 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: Workers are running different versions of Quorate.
          action: Finish the upgrade. `quorate doctor` lists the workers.

      - alert: QuorateRecordWritesFail
        expr: increase(quorate_record_writes_total{outcome="failed"}[10m]) > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} could not write to the audit log. Runs cannot make changes without it.'
          action: Check the audit log's disk or database. The worker's log has the error.

      - alert: QuorateBreakGlass
        expr: quorate_record_break_glass == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} allows runs to continue without the audit log.'
          action: Unset QUORATE_AUDIT_BREAK_GLASS and restart the worker.

      # A counter does not exist until its first event, so `increase` misses that event.
      - alert: QuorateSshFails
        expr: |
          sum by (host) (
            (quorate_ssh_commands_total{outcome="not_run"} unless quorate_ssh_commands_total offset 15m)
            or increase(quorate_ssh_commands_total{outcome="not_run"}[15m])
          ) >= 3
        labels: { severity: warning }
        annotations:
          summary: SSH commands are not reaching {{ $labels.host }}.
          action: Run `quorate doctor --host {{ $labels.host }}` on a worker host.

  - name: quorate-runs
    rules:
      - alert: QuorateRunWaits
        expr: max by (runbook, cluster) (quorate_runs_open{state=~"waiting|paused|unknown"}) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: A run of {{ $labels.runbook }} is stalled. It may have left a member down.
          action: Find it with `quorate runs` and make a decision.

      - alert: QuorateRunFailed
        expr: min by (cluster) (quorate_cluster_failure_age_seconds) < 3600
        labels: { severity: warning }
        annotations:
          summary: A run on {{ $labels.cluster }} finished unsuccessfully in the last hour.
          action: Find it with `quorate audit list --cluster {{ $labels.cluster }}`.

  - name: quorate-clusters
    rules:
      - alert: QuorateBackupOld
        expr: min by (cluster) (quorate_cluster_backup_age_seconds) > 26 * 3600
        labels: { severity: critical }
        annotations:
          summary: The last successful backup of {{ $labels.cluster }} is older than 26 hours.
          action: Run `quorate run etcd-backup --cluster {{ $labels.cluster }}` and check `quorate schedules`.

      - alert: QuorateBackupUnknown
        expr: max by (cluster) (quorate_cluster_info{kind="etcd"}) unless on (cluster) quorate_cluster_backup_age_seconds
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: There is no known successful backup of {{ $labels.cluster }}.
          action: Run `quorate run etcd-backup --cluster {{ $labels.cluster }}` and schedule it.

      - alert: QuorateRecoveryInDoubt
        expr: min by (cluster) (quorate_cluster_recoverable{answer="yes"}) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The backups of {{ $labels.cluster }} may not be enough to recover it.
          action: Run `quorate backups {{ $labels.cluster }}`, which says why.

      - alert: QuorateDestinationBehind
        expr: min by (cluster, place) (quorate_cluster_destination_ok) == 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The destination {{ $labels.place }} lacks the newest backup of {{ $labels.cluster }}, or cannot be read.
          action: Run `quorate backups {{ $labels.cluster }}`, which says why.

      - alert: QuorateChangesBehind
        expr: >-
          min by (cluster, place) (quorate_cluster_changes_lag_seconds) > 60
          or (max by (cluster, place) (quorate_cluster_changes_info) unless on (cluster, place) quorate_cluster_changes_lag_seconds)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The continuous backup of {{ $labels.cluster }} to {{ $labels.place }} is behind, or its state is unknown.
          action: Run `quorate backups {{ $labels.cluster }}` and check the worker logs.

      - alert: QuorateDrillOld
        expr: min by (cluster) (quorate_cluster_drill_age_seconds) > 35 * 86400
        labels: { severity: warning }
        annotations:
          summary: No backup of {{ $labels.cluster }} has been test-restored in 35 days.
          action: Run etcd-backup-drill and check `quorate schedules`.

      - alert: QuorateDrillUnknown
        expr: max by (cluster) (quorate_cluster_info{kind="etcd"}) unless on (cluster) quorate_cluster_drill_age_seconds
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: There is no known successful restore drill for {{ $labels.cluster }}.
          action: Run etcd-backup-drill and schedule it.

      - alert: QuorateCertificateExpires
        expr: min by (cluster) (quorate_cluster_certificate_days_left) < 30 >= 7
        labels: { severity: warning }
        annotations:
          summary: A certificate of {{ $labels.cluster }} expires within 30 days.
          action: Run etcd-inspect to identify the certificate, and run it again after renewal.

      - alert: QuorateCertificateExpiresNow
        expr: min by (cluster) (quorate_cluster_certificate_days_left) < 7
        labels: { severity: critical }
        annotations:
          summary: A certificate of {{ $labels.cluster }} expires within 7 days or has already expired.
          action: Run etcd-inspect to identify the certificate, and run it again after renewal.

      - alert: QuorateCertificatesUnknown
        expr: |
          max by (cluster) (quorate_cluster_info{kind="etcd", tls="true"})
          unless on (cluster) (quorate_cluster_certificates_read_age_seconds < 8 * 86400)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Not all certificates of {{ $labels.cluster }} have been checked in the last 8 days.
          action: Run `quorate run etcd-inspect --cluster {{ $labels.cluster }}` and schedule it.

      - alert: QuorateScheduleMissed
        expr: max by (schedule) (quorate_schedule_overdue_seconds) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The schedule {{ $labels.schedule }} has missed its time.
          action: Run `quorate doctor`, and answer or cancel the run that holds it up.
