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

  - name: a finding fires an alert, unless it is advice
    interval: 1m
    input_series:
      - { series: 'akamu_findings{code="ca-revoked",severity="error"}', values: "1x15" }
      - { series: 'akamu_findings{code="no-backup",severity="advice"}', values: "1x15" }
    promql_expr_test:
      - expr: 'count by (alertname, code) (ALERTS{alertstate="firing"})'
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="AkamuFinding",code="ca-revoked"}', value: 1 }]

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
