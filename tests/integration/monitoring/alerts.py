#!/usr/bin/env python3
"""promtool accepts the metrics, the alert rules and the dashboard's queries, and each alert fires only when it should.

usage: alerts.py

Each case changes some series of a healthy deployment, and names exactly the alerts that must fire.
"""
import json
import re
import sys

import promtool
from labs import Failure

RG1 = '{region="rg1",role="primary"}'
RECORD = 'name="api.example.org.",type="A",provider="main"'
MIRROR = '{account="APP",stream="ORDERS_MIRROR",region="rg2",origin="ORDERS"}'
INFO = 'farshore_info{version="1",config="prod"}'
VERDICT, MOVED = f"farshore_region_verdict{RG1}", 'farshore_region_moved{region="rg1"}'
POINTS_TO = f'farshore_dns_points_to{{{RECORD},region="rg1"}}'
WRITE_1, WRITE_2 = (f'farshore_write_result{{via="{via}",subject="orders.probe",stream="ORDERS"}}' for via in ("rg1", "rg2"))
WRITE_1_AGE = WRITE_1.replace("_result", "_age_seconds")
SOURCE = 'farshore_source_state{account="APP",stream="ALL",origin="EAST"}'
KUBE = {part: f'farshore_kubernetes_status{{region="rg2",role="standby",part="{part}"}}'
        for part in ("api", "nodes", "workloads", "velero", "argocd", "external_secrets", "gateways")}
COVERAGE, EXPIRY = (f'farshore_readiness_result{{check="{check}"}}' for check in ("coverage", "expiry"))
CHECK_AGE, PAUSED = "farshore_readiness_age_seconds", "farshore_readiness_paused"
ACCEPTED = "farshore_meta_two_regions_accepted"
STOPS = "1+0x9 stale"  # the series ends after ten minutes

HEALTHY = {
    INFO: "1", VERDICT: "0", 'farshore_region_verdict{region="rg2",role="standby"}': "0", MOVED: "0", WRITE_1: "0", WRITE_2: "0",
    WRITE_1_AGE: "1", "farshore_own_link": "0", "farshore_meta_has_quorum": "1", 'farshore_meta_survives_loss{region="rg1"}': "1",
    "farshore_loss_rpo_seconds": "1", "farshore_objective_rpo_seconds": "300", "farshore_objective_lag_warn_seconds": "180",
    f"farshore_mirror_state{MIRROR}": "5", f"farshore_mirror_lag_seconds{MIRROR}": "0", SOURCE: "5",
    "farshore_streams_without_mirror": "0", "farshore_loss_unknown_mirrors": "0", "farshore_streams_without_quorum": "0",
    f"farshore_dns_verdict{{{RECORD}}}": "1", f"farshore_dns_status{{{RECORD}}}": "0", POINTS_TO: "1",
    f"farshore_dns_no_writes{{{RECORD}}}": "0",
    "farshore_observer_state": "3", "farshore_observer_recording": "2", "farshore_dropped_events": "0", "farshore_overflow_rows": "0",
    COVERAGE: "0", EXPIRY: "4", CHECK_AGE: "310", PAUSED: "0", "farshore_readiness_interval_seconds": "300",
    "farshore_own_connections_up": "2", **dict.fromkeys(KUBE.values(), "0"),
}

# The alerts without their prefix, and the series that differ. None removes a series.
CASES: list[tuple[str, dict[str, str | None]]] = [
    ("", {}),
    ("", {VERDICT: "0+0x38 1 1", f"farshore_mirror_state{MIRROR}": "5+0x39 2"}),  # too brief
    ("", {"farshore_loss_rpo_seconds": "400", "farshore_objective_rpo_seconds": "600"}),
    ("", {WRITE_2: "2"}),
    ("", {WRITE_1: "4", WRITE_2: "4"}),  # a denied probe says nothing about the stream
    ("", {INFO: STOPS, 'farshore_info{version="2",config="prod"}': "1"}),  # an upgrade
    ("", {"farshore_dropped_events": "7"}),  # long ago
    ("", {'farshore_meta_survives_loss{region="rg2"}': "0"}),
    ("RegionDown", {VERDICT: "6", POINTS_TO: None, POINTS_TO.replace("rg1", "rg2"): "1"}),
    ("RegionDown DnsPointsAtDeadRegion", {VERDICT: "0+0x39 6"}),
    ("Problem", {'farshore_problem{kind="streams-down",subject="",severity="critical"}': "1"}),
    ("ProblemWarning", {'farshore_problem{kind="peers",subject="",severity="warning"}': "1"}),
    ("RegionDegraded", {VERDICT: "1", 'farshore_problem{kind="region",subject="rg1",severity="warning"}': "1"}),
    ("RegionDegraded", {VERDICT: "1"}),
    ("RegionSuspect", {VERDICT: "2"}),
    ("LinkCongested", {'farshore_link_congested{from="rg2",to="rg1"}': "1"}),
    ("RegionSuspect", {VERDICT: "2", 'farshore_link_congested{from="rg2",to="rg1"}': "1"}),
    ("RegionFlapping", {VERDICT: "3"}),
    ("RegionPartitioned", {VERDICT: "4"}),
    ("RegionUnreachable", {VERDICT: "5"}),
    ("RegionUnreachable", {VERDICT: "8"}),
    ("WritesFailing", {WRITE_1: "1", WRITE_2: "2"}),
    ("WritesFailing", {WRITE_1_AGE: "120", WRITE_2: "1"}),
    ("MetaQuorumLost", {"farshore_meta_has_quorum": "0"}),
    ("MetaQuorumLost", {'farshore_domain_has_quorum{region="rg2"}': "0"}),
    ("MetaQuorumEnding", {"farshore_meta_rescue_alarm": "1"}),
    ("MetaQuorumAtRisk", {'farshore_meta_survives_loss{region="rg1"}': "0"}),
    ("MetaQuorumAtRisk", {'farshore_meta_survives_loss{region="rg1"}': "0", ACCEPTED: "0"}),
    ("MetaQuorumAtRisk", {'farshore_meta_survives_loss{region="rg1"}': "0", ACCEPTED: "1+0x4 0+0x40"}),
    ("", {'farshore_meta_survives_loss{region="rg1"}': "0", ACCEPTED: "1"}),
    ("StreamsWithoutQuorum", {"farshore_streams_without_quorum": "2"}),
    ("TwoWriters", {'farshore_stream_alarm{kind="TWO WRITERS",account="APP",stream="KV_LOCKS"}': "1"}),
    ("JobsTaken", {'farshore_stream_alarm{kind="JOBS TAKEN",account="APP",stream="JOBS"}': "1"}),
    ("WatcherDown", {'farshore_watcher_up{server="rg1-n1",region="rg1"}': "0"}),
    ("StreamAlarm", {'farshore_stream_alarm{kind="MOVED",account="APP",stream="ORDERS"}': "1"}),
    ("RpoExceeded", {"farshore_loss_rpo_seconds": "301"}),
    ("MirrorLagging", {f"farshore_mirror_lag_seconds{MIRROR}": "181"}),
    ("MirrorStalled", {f"farshore_mirror_state{MIRROR}": "2"}),
    ("MirrorStalled", {f"farshore_mirror_state{MIRROR}": "3"}),
    ("SourceStalled", {SOURCE: "2"}),
    ("StreamsWithoutMirror", {"farshore_streams_without_mirror": "1"}),
    ("LossUnknown", {"farshore_loss_unknown_mirrors": "1"}),
    ("SplitBrain", {MOVED: "3"}),
    ("SplitBrain", {MOVED: "6"}),
    ("SplitBrainWrites", {MOVED: "5", 'farshore_region_moved_strays_messages{region="rg1"}': "12"}),
    ("FencedNotPromoted", {MOVED: "4"}),
    ("DnsNoWrites", {f"farshore_dns_no_writes{{{RECORD}}}": "1", f"farshore_dns_status{{{RECORD}}}": "2"}),
    ("DnsRecordMissing", {f"farshore_dns_verdict{{{RECORD}}}": "4", f"farshore_dns_status{{{RECORD}}}": "2"}),
    ("DnsRecordUnhealthy", {f"farshore_dns_status{{{RECORD}}}": "1"}),
    ("KubernetesApiDown", {**dict.fromkeys(KUBE.values(), "3"), KUBE["api"]: "1"}),
    ("KubernetesUnknown", {KUBE["nodes"]: "3", KUBE["velero"]: "3"}),
    ("KubernetesNodesNotReady", {KUBE["nodes"]: "2"}),
    ("KubernetesWorkloadsUnhealthy", {KUBE["workloads"]: "1"}),
    ("", {KUBE["workloads"]: "0+0x30 1+0x10"}),  # a rollout
    ("KubernetesBackupUnhealthy", {KUBE["velero"]: "1"}),
    ("KubernetesArgoCdUnhealthy", {KUBE["argocd"]: "1"}),
    ("KubernetesSecretsUnhealthy", {KUBE["external_secrets"]: "1"}),
    ("ObserverAbsent", dict.fromkeys(HEALTHY)),
    ("ObserverAbsent", {INFO: STOPS, 'farshore_info{version="1",config="staging"}': "1"}),
    ("ObserverBlind", {"farshore_own_link": "7", VERDICT: "8"}),
    ("ObserverBlind", {"farshore_own_connections_up": "0", VERDICT: "1", "farshore_loss_rpo_seconds": "301"}),  # an expired login
    ("ObserverBlind", {"farshore_own_connections_up": "0", VERDICT: "8"}),
    ("RegionDown", {"farshore_own_connections_up": "0", VERDICT: "6", POINTS_TO: None}),  # the only cluster
    ("NotReady", {COVERAGE: "2", EXPIRY: "1"}),
    ("ReadinessAtRisk", {EXPIRY: "1"}),
    ("ReadinessAtRisk", {COVERAGE: "3"}),
    ("CheckStopped", {CHECK_AGE: "0+60x40"}),
    ("CheckStopped", {CHECK_AGE: "90000", PAUSED: "1"}),
    ("CheckStopped", {key: None for key in HEALTHY if "readiness" in key}),
    ("", {CHECK_AGE: "0+60x40", PAUSED: "1+0x38 0 0"}),  # an outage has just ended
    ("ObserverNotSaving", {"farshore_observer_state": "2"}),
    ("ObserverNotRecording", {"farshore_observer_recording": "3"}),
    ("ObserverDroppingData", {"farshore_dropped_events": "0+1x40"}),
    ("WebhookFailing", {'farshore_webhook_up{webhook="oncall",type="pagerduty"}': "0"}),
]


def as_scraped(series: str) -> str:
    """With the labels that Prometheus adds."""
    name, _, labels = series.removesuffix("}").partition("{")
    return f'{name}{{job="farshore",instance="watch1:9464"{"," if labels else ""}{labels}}}'


def check_alerts() -> None:
    cases, tested = [], set()
    for alerts, changes in CASES:
        firing = {f"Farshore{alert}" for alert in alerts.split()}
        series = {as_scraped(key): value for key, value in {**HEALTHY, **changes}.items() if value is not None}
        cases.append(promtool.case(f"{alerts or 'no alert'}: {changes}", series, firing))
        tested |= firing
    if untested := set(re.findall(r"- alert: (\w+)", promtool.RULES.read_text())) - tested:
        raise Failure(f"no case makes these alerts fire: {sorted(untested)}")
    promtool.test_rules(cases)


def check_rule_syntax() -> None:
    promtool.run("check", "rules", "--lint-fatal", str(promtool.RULES))


def check_dashboard_queries() -> None:
    dashboard = json.loads((promtool.SOURCE / "packaging/grafana/farshore.json").read_text())
    queries = [target["expr"] for panel in dashboard["panels"] for target in panel.get("targets", [])]
    rules = [{"record": f"query_{number}", "expr": query} for number, query in enumerate(queries)]
    promtool.run_on({"groups": [{"name": "dashboard", "rules": rules}]}, "check", "rules")


def check_golden_metrics() -> None:
    paths = sorted(promtool.SOURCE.glob("tests/golden/**/*.prom"))
    if not paths:
        raise Failure("tests/golden has no metrics")
    for path in paths:
        promtool.run("check", "metrics", text=path.read_text())


def main() -> int:
    failed = 0
    for check in (check_golden_metrics, check_rule_syntax, check_dashboard_queries, check_alerts):
        try:
            check()
            print(f"ok    {check.__name__}")
        except Failure as error:
            print(f"FAIL  {check.__name__}: {error}")
            failed = 1
    return failed


if __name__ == "__main__":
    sys.exit(main())
