# Run with `promtool test rules alerts.test.yaml`. Each case lists all firing alerts, so any other alert fails it.
rule_files: [alerts.yaml]
tests:
  - name: all is well
    interval: 1m
    input_series:
      - { series: 'quorate_worker_ready{instance="a"}', values: '1x130' }
      - {
          series: 'quorate_cluster_info{instance="a", cluster="prod", kind="etcd", tls="true"}',
          values: '1x130',
        }
      - { series: 'quorate_cluster_backup_age_seconds{instance="a", cluster="prod"}', values: '0+60x130' }
      - { series: 'quorate_cluster_drill_age_seconds{instance="a", cluster="prod"}', values: '0+60x130' }
      - {
          series: 'quorate_cluster_certificates_read_age_seconds{instance="a", cluster="prod"}',
          values: '0+60x130',
        }
      - { series: 'quorate_cluster_certificate_days_left{instance="a", cluster="prod"}', values: '30x130' }
      - { series: 'quorate_record_writes_total{instance="a", outcome="failed"}', values: '0x130' }
      - { series: 'quorate_runs_open{instance="a", runbook="r", state="running"}', values: '1x130' }
    promql_expr_test:
      - expr: &firing count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples: []
  - name: no worker is scraped
    interval: 1m
    input_series: []
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="QuorateNoWorker", severity="critical"}', value: 1 }
  - name: the only worker has lost Temporal
    interval: 1m
    input_series:
      - { series: 'quorate_worker_ready{instance="a"}', values: '0x30' }
      - { series: 'quorate_worker_check_ok{instance="a", check="temporal"}', values: '0x30' }
      - { series: 'quorate_worker_knows{instance="a", what="runs"}', values: '0x30' }
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 16m
        exp_samples:
          - { labels: '{alertname="QuorateNoWorker", severity="critical"}', value: 1 }
          - {
              labels: '{alertname="QuorateWorkerCheckFails", severity="warning", instance="a", check="temporal"}',
              value: 1,
            }
          - {
              labels: '{alertname="QuorateWorkerBlind", severity="warning", instance="a", what="runs"}',
              value: 1,
            }
  - name: an upgrade and a broken glass are forgotten
    interval: 1m
    input_series:
      - { series: 'quorate_worker_ready{instance="a"}', values: '1x130' }
      - { series: 'quorate_worker_info{instance="a", version="1"}', values: '1x70' }
      - { series: 'quorate_worker_info{instance="b", version="2"}', values: '1x70' }
      - { series: 'quorate_record_break_glass{instance="a"}', values: '1x70' }
    promql_expr_test:
      - expr: *firing
        eval_time: 59m
        exp_samples: []
      - expr: *firing
        eval_time: 61m
        exp_samples:
          - { labels: '{alertname="QuorateVersionsDiffer", severity="warning"}', value: 1 }
          - { labels: '{alertname="QuorateBreakGlass", severity="warning", instance="a"}', value: 1 }
  - name: a write to the record fails
    interval: 1m
    input_series:
      - { series: 'quorate_worker_ready{instance="a"}', values: '1x130' }
      - { series: 'quorate_record_writes_total{instance="a", outcome="failed"}', values: '0 0 1x30' }
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {
              labels: '{alertname="QuorateRecordWritesFail", severity="critical", instance="a", outcome="failed"}',
              value: 1,
            }
      - expr: *firing
        eval_time: 20m
        exp_samples: []
  - name: SSH fails for the first time, once, and again
    interval: 1m
    input_series:
      - { series: 'quorate_worker_ready{instance="a"}', values: '1x130' }
      - { series: 'quorate_ssh_commands_total{instance="a", host="h1", outcome="not_run"}', values: '_ 5x60' }
      - { series: 'quorate_ssh_commands_total{instance="a", host="h2", outcome="not_run"}', values: '_ 1x60' }
      - {
          series: 'quorate_ssh_commands_total{instance="a", host="h3", outcome="not_run"}',
          values: '1x30 9x30',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="QuorateSshFails", severity="warning", host="h1"}', value: 1 }
      - expr: *firing
        eval_time: 25m
        exp_samples: []
      - expr: *firing
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="QuorateSshFails", severity="warning", host="h3"}', value: 1 }
  - name: two workers report one run that waits
    interval: 1m
    input_series:
      - { series: 'quorate_worker_ready{instance="a"}', values: '1x130' }
      - {
          series: 'quorate_runs_open{instance="a", runbook="r", cluster="prod", state="waiting"}',
          values: '1x40',
        }
      - {
          series: 'quorate_runs_open{instance="b", runbook="r", cluster="prod", state="waiting"}',
          values: '1x40',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 29m
        exp_samples: []
      - expr: *firing
        eval_time: 31m
        exp_samples:
          - {
              labels: '{alertname="QuorateRunWaits", severity="warning", runbook="r", cluster="prod"}',
              value: 1,
            }
  - name: a run has failed
    interval: 1m
    input_series:
      - { series: 'quorate_worker_ready{instance="a"}', values: '1x130' }
      - { series: 'quorate_cluster_failure_age_seconds{instance="a", cluster="prod"}', values: '0+60x70' }
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - { labels: '{alertname="QuorateRunFailed", severity="warning", cluster="prod"}', value: 1 }
      - expr: *firing
        eval_time: 61m
        exp_samples: []
  - name: nothing is known about three clusters
    interval: 1m
    input_series:
      - { series: 'quorate_worker_ready{instance="a"}', values: '1x130' }
      - {
          series: 'quorate_cluster_info{instance="a", cluster="prod", kind="etcd", tls="true"}',
          values: '1x130',
        }
      - {
          series: 'quorate_cluster_info{instance="b", cluster="prod", kind="etcd", tls="true"}',
          values: '1x130',
        }
      - {
          series: 'quorate_cluster_info{instance="a", cluster="plain", kind="etcd", tls="false"}',
          values: '1x130',
        }
      - {
          series: 'quorate_cluster_info{instance="a", cluster="cache", kind="redis", tls="false"}',
          values: '1x130',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples: []
      - expr: *firing
        eval_time: 16m
        exp_samples:
          - { labels: '{alertname="QuorateBackupUnknown", severity="critical", cluster="prod"}', value: 1 }
          - { labels: '{alertname="QuorateDrillUnknown", severity="warning", cluster="prod"}', value: 1 }
          - {
              labels: '{alertname="QuorateCertificatesUnknown", severity="warning", cluster="prod"}',
              value: 1,
            }
          - { labels: '{alertname="QuorateBackupUnknown", severity="critical", cluster="plain"}', value: 1 }
          - { labels: '{alertname="QuorateDrillUnknown", severity="warning", cluster="plain"}', value: 1 }
  - name: all that is known grows old
    interval: 1m
    input_series:
      - { series: 'quorate_worker_ready{instance="a"}', values: '1x130' }
      - {
          series: 'quorate_cluster_info{instance="a", cluster="prod", kind="etcd", tls="true"}',
          values: '1x130',
        }
      - { series: 'quorate_cluster_backup_age_seconds{instance="a", cluster="prod"}', values: '93500+60x30' }
      - { series: 'quorate_cluster_drill_age_seconds{instance="a", cluster="prod"}', values: '3023900+60x30' }
      - {
          series: 'quorate_cluster_certificates_read_age_seconds{instance="a", cluster="prod"}',
          values: '691100+60x30',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="QuorateBackupOld", severity="critical", cluster="prod"}', value: 1 }
          - { labels: '{alertname="QuorateDrillOld", severity="warning", cluster="prod"}', value: 1 }
          - {
              labels: '{alertname="QuorateCertificatesUnknown", severity="warning", cluster="prod"}',
              value: 1,
            }
  - name: a certificate runs out
    interval: 1m
    input_series:
      - { series: 'quorate_worker_ready{instance="a"}', values: '1x130' }
      - {
          series: 'quorate_cluster_certificate_days_left{instance="a", cluster="prod"}',
          values: '31 29 6 -1',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 0m
        exp_samples: []
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {
              labels: '{alertname="QuorateCertificateExpires", severity="warning", cluster="prod"}',
              value: 1,
            }
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {
              labels: '{alertname="QuorateCertificateExpiresNow", severity="critical", cluster="prod"}',
              value: 1,
            }
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {
              labels: '{alertname="QuorateCertificateExpiresNow", severity="critical", cluster="prod"}',
              value: 1,
            }
  - name: one place of a continuous backup is well, one is behind, and one has never begun
    interval: 1m
    input_series:
      - { series: 'quorate_worker_ready{instance="a"}', values: '1x20' }
      - { series: 'quorate_cluster_changes_info{cluster="prod", place="well"}', values: '1x20' }
      - { series: 'quorate_cluster_changes_info{cluster="prod", place="behind"}', values: '1x20' }
      - { series: 'quorate_cluster_changes_info{cluster="prod", place="never"}', values: '1x20' }
      - { series: 'quorate_cluster_changes_lag_seconds{cluster="prod", place="well"}', values: '2x20' }
      - { series: 'quorate_cluster_changes_lag_seconds{cluster="prod", place="behind"}', values: '0+60x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {
              labels: '{alertname="QuorateChangesBehind", severity="warning", cluster="prod", place="behind"}',
              value: 1,
            }
          - {
              labels: '{alertname="QuorateChangesBehind", severity="warning", cluster="prod", place="never"}',
              value: 1,
            }
  - name: a recovery is in doubt, and one of two destinations is dead
    interval: 1m
    input_series:
      - { series: 'quorate_worker_ready{instance="a"}', values: '1x130' }
      - { series: 'quorate_cluster_recoverable{cluster="prod", answer="yes"}', values: '0x130' }
      - { series: 'quorate_cluster_recoverable{cluster="test", answer="yes"}', values: '1x130' }
      - { series: 'quorate_cluster_recoverable{cluster="test", answer="no"}', values: '0x130' }
      - { series: 'quorate_cluster_destination_ok{cluster="test", place="@offsite"}', values: '0x130' }
      - { series: 'quorate_cluster_destination_ok{cluster="test", place="h4"}', values: '1x130' }
    promql_expr_test:
      - expr: *firing
        eval_time: 2h
        exp_samples:
          - { labels: '{alertname="QuorateRecoveryInDoubt", cluster="prod", severity="warning"}', value: 1 }
          - {
              labels: '{alertname="QuorateDestinationBehind", cluster="test", place="@offsite", severity="warning"}',
              value: 1,
            }
  - name: one of two schedules has missed its time
    interval: 1m
    input_series:
      - { series: 'quorate_worker_ready{instance="a"}', values: '1x130' }
      - { series: 'quorate_schedule_overdue_seconds{instance="a", schedule="late"}', values: '0+60x130' }
      - { series: 'quorate_schedule_overdue_seconds{instance="a", schedule="fine"}', values: '0x130' }
    promql_expr_test:
      - expr: *firing
        eval_time: 2h
        exp_samples:
          - { labels: '{alertname="QuorateScheduleMissed", schedule="late", severity="warning"}', value: 1 }
