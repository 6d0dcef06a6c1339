# Tests of the alert rules: promtool test rules deploy/alerts.test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a node that stays unready fires an alert, and one that is starting does not
    interval: 1m
    input_series:
      - { series: 'akamu_ready{instance="stuck"}', values: "1x9 0x20 1x10" }
      - { series: 'akamu_ready{instance="starting"}', values: "1x16 0x2 1x20" }
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 19m
        exp_samples: [{ labels: '{alertname="AkamuNotReady",instance="stuck"}', value: 1 }]
      - { expr: ALERTS, eval_time: 35m, exp_samples: [] }

  - name: unrenewed certificates fire one alert for the cluster, until they are renewed
    interval: 1m
    input_series:
      - { series: 'akamu_certificates_renewal_overdue{instance="a"}', values: "2x10 0x5" }
      - { series: 'akamu_certificates_renewal_overdue{instance="b"}', values: "2x10 0x5" }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 8m
        exp_samples: [{ labels: '{alertname="AkamuCertificatesNotRenewed"}', value: 1 }]
      - { expr: ALERTS, eval_time: 14m, exp_samples: [] }

  - name: an error pages, a warning does not, and advice or a peer's restart fires nothing
    interval: 1m
    input_series:
      - { series: 'akamu_findings{code="ca-revoked",severity="error"}', values: "1x15 0" }
      - { series: 'akamu_findings{code="ca-expired",severity="error"}', values: "0x16" }
      - series: 'akamu_findings{code="node-unreachable",severity="error"}'
        values: "0x8 1x3 0x3"
      - { series: 'akamu_findings{code="disk-low",severity="warning"}', values: "1x15 0" }
      - { series: 'akamu_findings{code="no-backup",severity="advice"}', values: "1x16" }
    promql_expr_test:
      - expr: 'count by (alertname, severity, code) (ALERTS{alertstate="firing"})'
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="AkamuFinding",severity="critical",code="ca-revoked"}', value: 1 }
      - expr: 'count by (alertname, severity, code) (ALERTS{alertstate="firing"})'
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="AkamuFinding",severity="critical",code="ca-revoked"}', value: 1 }
          - { labels: '{alertname="AkamuFinding",severity="warning",code="disk-low"}', value: 1 }
      - { expr: ALERTS, eval_time: 16m, exp_samples: [] }

  - name: a node that is down pages, unlike a restart, a removed node or another job
    interval: 1m
    input_series:
      - { series: 'up{job="akamu",instance="down"}', values: "1 0x9 1" }
      - { series: 'up{job="akamu",instance="restarts"}', values: "1x6 0x3 1" }
      - { series: 'up{job="akamu",instance="removed"}', values: "1 stale" }
      - { series: 'up{job="other",instance="other"}', values: "0x11" }
    promql_expr_test:
      - expr: 'count by (alertname, severity, instance) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="AkamuDown",severity="critical",instance="down"}', value: 1 }
      - { expr: ALERTS, eval_time: 11m, exp_samples: [] }

  - name: losing every target pages
    interval: 1m
    input_series:
      - { series: 'up{job="akamu",instance="a"}', values: "1 stale _x9 1" }
    promql_expr_test:
      - expr: 'count by (alertname, severity, instance) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="AkamuDown",severity="critical"}', value: 1 }
      - { expr: ALERTS, eval_time: 11m, exp_samples: [] }
    alert_rule_test:
      - alertname: AkamuDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: { job: akamu, severity: critical }
            exp_annotations:
              summary: Every Akamu node is down
              description: Prometheus cannot scrape the node. Check that it is running, and read its log.

  - name: a CA that expires within 30 days is a warning
    interval: 1m
    input_series:
      - { series: 'akamu_ca_expiry_timestamp_seconds{instance="bad"}', values: "2500000x65" }
      - { series: 'akamu_ca_expiry_timestamp_seconds{instance="good"}', values: "2700000x65" }
    promql_expr_test:
      - expr: 'count by (alertname, severity, instance) (ALERTS{alertstate="firing"})'
        eval_time: 65m
        exp_samples:
          - { labels: '{alertname="AkamuCaEnds",severity="warning",instance="bad"}', value: 1 }

  - name: the metrics that show an error page
    interval: 1m
    input_series:
      - { series: 'akamu_gossip_peer_reachable{instance="bad"}', values: "0x12" }
      - { series: 'akamu_gossip_peer_reachable{instance="good"}', values: "1x8 0x3" }
      - { series: 'akamu_gossip_peer_clock_skew_seconds{instance="bad"}', values: "11x12" }
      - { series: 'akamu_gossip_peer_clock_skew_seconds{instance="good"}', values: "-2x12" }
      - { series: 'akamu_gossip_peer_setting_differs{instance="bad"}', values: "1x12" }
      - { series: 'akamu_log_stands_still{instance="bad"}', values: "1x12" }
      - { series: 'akamu_log_stands_still{instance="good"}', values: "0x12" }
    promql_expr_test:
      - expr: 'count by (alertname, severity, instance) (ALERTS{alertstate="firing"})'
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="AkamuNodeAway",severity="critical",instance="bad"}', value: 1 }
          - labels: '{alertname="AkamuClocksDiffer",severity="critical",instance="bad"}'
            value: 1
          - labels: '{alertname="AkamuSettingsDiffer",severity="critical",instance="bad"}'
            value: 1
          - labels: '{alertname="AkamuLogStandsStill",severity="critical",instance="bad"}'
            value: 1

  - name: a degraded node raises only warnings, and a busy one raises none
    interval: 1m
    input_series:
      - series: 'akamu_acme_problems_total{instance="bad",type="serverInternal"}'
        values: "0+10x20"
      - series: 'akamu_acme_problems_total{instance="good",type="serverInternal"}'
        values: "0+1x20"
      - { series: 'akamu_store_commit_seconds_bucket{instance="bad",le="1"}', values: "0+90x20" }
      - { series: 'akamu_store_commit_seconds_bucket{instance="good",le="1"}', values: "0+999x20" }
      - { series: 'akamu_store_commit_seconds_bucket{instance="bad",le="5"}', values: "0+100x20" }
      - { series: 'akamu_store_commit_seconds_bucket{instance="good",le="5"}', values: "0+1000x20" }
      - series: 'akamu_store_commit_seconds_bucket{instance="bad",le="+Inf"}'
        values: "0+100x20"
      - series: 'akamu_store_commit_seconds_bucket{instance="good",le="+Inf"}'
        values: "0+1000x20"
      - series: 'akamu_gossip_acknowledgements_total{instance="bad",outcome="unreplicated"}'
        values: "0+1x20"
      - series: 'akamu_gossip_acknowledgements_total{instance="good",outcome="unreplicated"}'
        values: "0x14 1x5"
      - { series: 'akamu_gossip_peer_lag_events{instance="bad"}', values: "1001x20" }
      - { series: 'akamu_gossip_peer_lag_events{instance="good"}', values: "900x20" }
      - { series: 'akamu_gossip_vector_entries{instance="bad"}', values: "8193x20" }
      - { series: 'akamu_gossip_vector_entries{instance="good"}', values: "300x20" }
      - { series: 'akamu_gossip_records_set_aside{instance="bad"}', values: "1x20" }
      - { series: 'akamu_gossip_records_set_aside{instance="good"}', values: "0x20" }
      - series: 'akamu_gossip_acknowledgements_total{instance="good",outcome="replicated"}'
        values: "0+900x20"
      - { series: 'akamu_acme_problems_total{instance="good",type="badNonce"}', values: "0+90x20" }
    promql_expr_test:
      - expr: 'count by (alertname, severity, instance) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - {
              labels: '{alertname="AkamuServerErrors",severity="warning",instance="bad"}',
              value: 1,
            }
          - {
              labels: '{alertname="AkamuSlowDatabase",severity="warning",instance="bad"}',
              value: 1,
            }
          - labels: '{alertname="AkamuWritesUnreplicated",severity="warning",instance="bad"}'
            value: 1
          - { labels: '{alertname="AkamuNodeBehind",severity="warning",instance="bad"}', value: 1 }
          - {
              labels: '{alertname="AkamuManyRestarts",severity="warning",instance="bad"}',
              value: 1,
            }
          - labels: '{alertname="AkamuRecordsSetAside",severity="warning",instance="bad"}'
            value: 1

  - name: unfinished pruning only starts the wait for a warning
    interval: 1m
    input_series:
      - { series: 'akamu_pruning_pending{instance="bad"}', values: "1x20" }
      - { series: 'akamu_pruning_pending{instance="good"}', values: "1x19 0" }
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="pending"})'
        eval_time: 20m
        exp_samples: [{ labels: '{alertname="AkamuPruningStalled",severity="warning"}', value: 1 }]

  - name: failed validations fire no alert if the node finds that they are not widespread
    interval: 1m
    input_series:
      - { series: 'akamu_validations_total{instance="bad",outcome="invalid"}', values: "0+5x65" }
      - { series: 'akamu_validations_total{instance="good",outcome="invalid"}', values: "0+5x65" }
      - series: 'akamu_findings{instance="bad",code="validations-failing",severity="warning"}'
        values: "1x65"
      - series: 'akamu_findings{instance="good",code="validations-failing",severity="warning"}'
        values: "0x65"
    promql_expr_test:
      - expr: 'count by (alertname, severity, instance) (ALERTS{alertstate="firing"})'
        eval_time: 65m
        exp_samples:
          - labels: '{alertname="AkamuValidationsFail",severity="warning",instance="bad"}'
            value: 1
          - { labels: '{alertname="AkamuFinding",severity="warning",instance="bad"}', value: 1 }

  - name: an alert calls a peer by its name
    interval: 1m
    input_series:
      - { series: 'akamu_gossip_peer_lag_events{instance="a",peer="B"}', values: "2000x20" }
      - { series: 'akamu_gossip_peer_info{instance="a",peer="B",name="beta"}', values: "1x20" }
    alert_rule_test:
      - alertname: AkamuNodeBehind
        eval_time: 18m
        exp_alerts:
          - exp_labels: { instance: a, peer: B, severity: warning }
            exp_annotations:
              summary: "Replication lag: a is over 1,000 changes behind node beta"
              description: "Run `akamu cluster status`, and check the network between the nodes."

  - name: a limit that is over half used fires an alert
    interval: 1m
    input_series:
      - { series: 'akamu_limit_usage_ratio{limit="members"}', values: "0.6x70" }
      - { series: 'akamu_limit_usage_ratio{limit="root_crl"}', values: "0.1x70" }
    promql_expr_test:
      - expr: 'count by (alertname, limit) (ALERTS{alertstate="firing"})'
        eval_time: 65m
        exp_samples: [{ labels: '{alertname="AkamuNearLimit",limit="members"}', value: 1 }]

  - name: failing validations fire an alert, even if none has ever succeeded
    interval: 1m
    input_series:
      - {
          series: 'akamu_validations_total{instance="all",type="http-01",outcome="invalid"}',
          values: "0+5x90",
        }
      - {
          series: 'akamu_validations_total{instance="most",type="http-01",outcome="invalid"}',
          values: "0+5x90",
        }
      - {
          series: 'akamu_validations_total{instance="most",type="http-01",outcome="retry"}',
          values: "0+50x90",
        }
      - {
          series: 'akamu_validations_total{instance="most",type="dns-01",outcome="valid"}',
          values: "0+4x90",
        }
      - {
          series: 'akamu_validations_total{instance="some",type="http-01",outcome="invalid"}',
          values: "0+4x90",
        }
      - {
          series: 'akamu_validations_total{instance="some",type="dns-01",outcome="valid"}',
          values: "0+5x90",
        }
      - {
          series: 'akamu_validations_total{instance="idle",type="http-01",outcome="invalid"}',
          values: "3x90",
        }
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 90m
        exp_samples:
          - { labels: '{alertname="AkamuValidationsFail",instance="all"}', value: 1 }
          - { labels: '{alertname="AkamuValidationsFail",instance="most"}', value: 1 }

  - name: the disk alert keeps firing once the disk is full, and ignores database servers
    interval: 1m
    input_series:
      - { series: 'akamu_store_free_bytes{instance="full"}', values: "1000000000x60 0x140" }
      - { series: 'akamu_store_free_bytes{instance="steady"}', values: "1000000000x200" }
      - { series: 'akamu_store_free_bytes{instance="postgres"}', values: "0x200" }
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 180m
        exp_samples: [{ labels: '{alertname="AkamuDiskFills",instance="full"}', value: 1 }]

  - name: alerts about a peer clear when it is removed or replaced, which ends its series
    interval: 1m
    input_series:
      - { series: 'akamu_gossip_peer_reachable{instance="a",peer="gone"}', values: "0x20 stale" }
      - {
          series: 'akamu_gossip_peer_lag_events{instance="a",peer="gone"}',
          values: "5000x20 stale",
        }
      - {
          series: 'akamu_gossip_peer_clock_skew_seconds{instance="a",peer="gone"}',
          values: "-60x20 stale",
        }
      - { series: 'akamu_gossip_peer_reachable{instance="a",peer="b"}', values: "1x30" }
    promql_expr_test:
      - expr: 'count by (alertname, peer) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="AkamuNodeAway",peer="gone"}', value: 1 }
          - { labels: '{alertname="AkamuNodeBehind",peer="gone"}', value: 1 }
          - { labels: '{alertname="AkamuClocksDiffer",peer="gone"}', value: 1 }
      - { expr: ALERTS, eval_time: 22m, exp_samples: [] }

  - name: a lasting difference in settings fires an alert, and a rolling reload does not
    interval: 1m
    input_series:
      - {
          series: 'akamu_gossip_peer_setting_differs{instance="a",peer="b",setting="base_url"}',
          values: "1x20 stale",
        }
      - {
          series: 'akamu_gossip_peer_setting_differs{instance="a",peer="c",setting="base_url"}',
          values: "_x10 1x3 stale",
        }
    promql_expr_test:
      - expr: 'count by (alertname, peer, setting) (ALERTS{alertstate="firing"})'
        eval_time: 13m
        exp_samples:
          [{ labels: '{alertname="AkamuSettingsDiffer",peer="b",setting="base_url"}', value: 1 }]
      - { expr: ALERTS, eval_time: 22m, exp_samples: [] }
