#!/usr/bin/env python3
"""The Kubernetes feed on real API servers: changes, discovery, watches, faults, refusals, and a recording.

usage: feed.py FARSHORE KUBE_EVENTS [CASE]...

The cases share the cluster `east`, whose Deployments are served from the watch cache and whose StatefulSets come straight from etcd.
"""
import contextlib
import http.client
import http.server
import json
import os
import pathlib
import ssl
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from typing import Any

import evidence
import kube
import kube_samples
from kube import Json, wait_until
from labs import Failure, Say, Watch

FARSHORE, KUBE_EVENTS = sys.argv[1:3]
BUILT_IN = ("Node", "Deployment", "StatefulSet")
BULK = 260  # more than one page
say = Say("feed")


class Feed:
    """The events of a running session."""

    def __init__(self, config: str) -> None:
        self.events: list[Json] = []
        self.process = subprocess.Popen([KUBE_EVENTS, config], stdout=subprocess.PIPE, text=True)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self) -> None:
        for line in self.process.stdout:
            self.events.append(json.loads(line))

    def find(self, what: str, since: int = 0, **fields: Any) -> list[Json]:
        wanted = {"type": f"kube_{what}", "region": "east", **fields}
        return [event for event in self.events[since:] if all(event.get(key) == value for key, value in wanted.items())]

    def wait(self, what: str, since: int = 0, count: int = 1, **fields: Any) -> Json:
        """The last of `count` such events."""
        try:
            wait_until(f"{count} kube_{what} with {fields}", lambda: len(self.find(what, since, **fields)) >= count or self.process.poll())
        finally:
            found = self.find(what, since, **fields)
            if len(found) < count:
                raise Failure(f"no kube_{what} with {fields}; exit {self.process.poll()}; last events: {self.events[-15:]}")
        return found[count - 1]

    def mark(self) -> int:
        return len(self.events)

    def wait_for_rounds(self, kind: str, count: int, **fields: Any) -> None:
        self.wait("list", self.mark(), count, kind=kind, state="ok", **fields)


@contextlib.contextmanager
def configured(kubeconfig: Json, **settings: Any) -> Iterator[str]:
    with evidence.temporary_folder("farshore-kube-feed-") as folder:
        settings = {"namespaces": ["shop"], "interval": "1s", "timeout": "20s", **settings}
        yield kube_samples.write_config(pathlib.Path(folder), kubeconfig, **settings)


@contextlib.contextmanager
def running(config: str) -> Iterator[Feed]:
    feed = Feed(config)
    try:
        yield feed
    finally:
        feed.process.terminate()
        code = feed.process.wait(60)
        feed.reader.join()
    if code != 0:
        raise Failure(f"kube_events exited with {code}")


@contextlib.contextmanager
def feed_of(cluster: kube.Cluster, user: str = "viewer", url: str | None = None, **settings: Any) -> Iterator[Feed]:
    kubeconfig = kube.kubeconfig({"east": (cluster, user)})
    kubeconfig["clusters"][0]["cluster"]["server"] = url or cluster.url
    with configured(kubeconfig, **settings) as config, running(config) as feed:
        yield feed


@contextlib.contextmanager
def proxy(cluster: kube.Cluster, intercept: Callable[[str], tuple[int, bytes] | None]) -> Iterator[str]:
    """A TLS proxy in front of the API server. intercept(path) may delay a request, or return a response of its own."""
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def forward(self) -> tuple[int, bytes]:
            with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", cluster.port, timeout=60, context=cluster.tls)) as upstream:
                upstream.request("GET", self.path, headers={"Authorization": self.headers["Authorization"]})
                response = upstream.getresponse()
                return response.status, response.read()

        def do_GET(self) -> None:  # noqa: N802
            status, body = intercept(self.path) or self.forward()
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: Any) -> None:
            pass

    class Server(http.server.ThreadingHTTPServer):
        request_queue_size = 64

        def handle_error(self, *_: Any) -> None:
            """The feed closes the connection of a request that it has given up."""

    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(cluster.dir / "server.crt", cluster.dir / "server.key")
    with Server(("127.0.0.1", 0), Handler) as server:
        server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"https://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def requests_of(cluster: kube.Cluster, user: str, part: str) -> list[Json]:
    return [event for event in cluster.audit(user) if part in event["requestURI"] and event["stage"] == "ResponseComplete"]


def reports_only_changes(east: kube.Cluster) -> None:
    east.add_workload("other", "unnamed")
    east.add_workload("shop", "doomed")
    with feed_of(east) as feed:
        wait_until("the version", lambda: any(event.get("version", "").startswith("v1.") for event in feed.find("api", state="OK")))
        feed.wait("workload", name="api", replicas=3, ready=2, images="shop/api:2")
        feed.wait("workload", name="cache", kind="StatefulSet")
        feed.wait("node", name="node-1", is_ready=True)
        east.patch("Deployment", "shop", "api", {"metadata": {"labels": {"unreported": "change"}}})
        east.set_ready("shop", "cache", 1, "StatefulSet")
        east.delete("Deployment", "shop", "doomed")
        feed.wait("workload", name="cache", ready=1)
        feed.wait("gone", name="doomed", namespace="shop", kind="Deployment")
        feed.wait_for_rounds("Deployment", 2)
        say.check(len(feed.find("workload", name="api")) == 1, "an object whose reported fields are unchanged is reported once")
        say.check(len(feed.find("gone")) == 1, "only the deleted object is gone")
        say.check(not feed.find("workload", name="unnamed"), "other namespaces are not read")


def discovers_crds(east: kube.Cluster) -> None:
    with feed_of(east) as feed:
        for kind in ("Backup", "Application", "ExternalSecret", "Gateway"):
            feed.wait("list", kind=kind, state="not installed")
        east.install_crds("external-secrets.io", version="v1beta1")
        east.put("ExternalSecret", "shop", "old", version="v1beta1", spec={"refreshInterval": "1m"})
        feed.wait("secret", name="old", refresh_interval_ns=60 * 10**9)
        say("ok", "a CRD that is installed later is noticed, and External Secrets v1beta1 is read")

        mark = feed.mark()
        for plural in ("externalsecrets", "secretstores", "clustersecretstores"):
            east.delete("CustomResourceDefinition", None, f"{plural}.external-secrets.io")
        wait_until("the CRDs' removal", lambda: not east.get("CustomResourceDefinition")["items"])
        feed.wait("list", mark, kind="ExternalSecret", state="not installed")

        kube_samples.add_custom(east)
        for what, name in (("backup", "daily-1"), ("location", "default"), ("schedule", "daily"), ("restore", "drill"), ("app", "shop"),
                           ("secret", "database"), ("secret_store", "vault"), ("secret_store", "shared"), ("gateway", "public"),
                           ("managed", "orders"), ("managed", "shop")):
            feed.wait(what, name=name)
        say("ok", "every custom kind is read")

        mark = feed.mark()
        east.delete("CustomResourceDefinition", None, "applications.argoproj.io")
        feed.wait("list", mark, kind="Application", state="not installed")
        say("ok", "a group without the resource is not installed")
        east.install_crds("argoproj.io")
        east.put("Application", "argocd", "shop")
        feed.wait("app", mark, name="shop")


def watches_large_lists(east: kube.Cluster) -> None:
    east.grant("alice", kube_samples.READ_RULES)
    with feed_of(east, "alice", namespaces=["bulk", "shop"]) as feed:
        feed.wait("list", kind="Deployment", state="ok")
        say.check(len(feed.find("workload", namespace="bulk", kind="Deployment")) == BULK, "both pages precede the list's event")
        east.add_workload("bulk", "late")
        east.patch("Deployment", "bulk", "app-0007", {"spec": {"replicas": 7}})
        feed.wait("workload", name="app-0007", kind="Deployment", replicas=7)
        east.delete("Deployment", "bulk", "late")
        feed.wait("gone", name="late")
        feed.wait_for_rounds("Deployment", 1)
    lists = requests_of(east, "alice", "/bulk/deployments?limit=250")
    say.check(len(lists) == 2, f"the changes came from watches: {len(lists)} pages were listed")
    say.check(not requests_of(east, "alice", "/shop/deployments?watch"), "a small list is not watched")


def lists_without_the_watch_verb(east: kube.Cluster) -> None:
    east.grant("bob", [{**rule, "verbs": ["list"]} for rule in kube_samples.READ_RULES])
    with feed_of(east, "bob", namespaces=["bulk"]) as feed:
        feed.wait("list", count=3, kind="Deployment", state="ok")
        east.patch("Deployment", "bulk", "app-0008", {"spec": {"replicas": 8}})
        feed.wait("workload", name="app-0008", kind="Deployment", replicas=8)
        say.check(not feed.find("list", state="forbidden"), "a forbidden watch falls back to lists")
    say.check(len(requests_of(east, "bob", "/bulk/deployments?watch")) == 1, "the forbidden watch is not repeated")


def recovers_from_410(east: kube.Cluster) -> None:
    """etcd is compacted just before the second page, and again just before the first watch."""
    pending = {"statefulsets?limit=250&continue=": "app-0001", "statefulsets?watch=": "app-0002"}

    def compact(path: str) -> None:
        for part in [part for part in pending if part in path]:
            east.delete("StatefulSet", "bulk", pending.pop(part))
            east.compact()

    with proxy(east, compact) as url, feed_of(east, url=url, namespaces=["bulk"]) as feed:
        first = feed.wait("list", kind="StatefulSet")
        say.check(first["state"] == "ok", "a list restarts when its continue token has expired")
        say.check(feed.wait("gone", name="app-0001")["seq"] < first["seq"], "an object that only the abandoned page had is gone")
        feed.wait("gone", name="app-0002")
        say.check(not feed.find("list", kind="StatefulSet", state="failed"), "an expired watch is replaced by a list")
    codes = [event["responseStatus"]["code"] for event in requests_of(east, "viewer", "statefulsets?limit=250&continue=")]
    say.check(410 in codes, "the server did respond with 410")


def reports_401(east: kube.Cluster) -> None:
    kubeconfig = kube.kubeconfig({"east": (east, "viewer")})
    kubeconfig["users"][0]["user"]["token"] = "revoked-token"
    with configured(kubeconfig) as config, running(config) as feed:
        feed.wait("api", state="UNAUTHORIZED")
        details = [feed.wait("list", kind=kind, state="failed")["detail"] for kind in (*BUILT_IN, "Backup")]
        say.check(all("401" in detail for detail in details), f"401 is reported: {details[0]}")
        say.check("revoked-token" not in json.dumps(feed.events), "no event has the token")


def reports_a_shared_server(east: kube.Cluster) -> None:
    kubeconfig = kube.kubeconfig({"east": (east, "viewer"), "west": (east, "viewer")})
    kubeconfig["clusters"][1]["cluster"]["server"] += "/"
    with configured(kubeconfig) as config, running(config) as feed:
        for region, other in (("east", "west"), ("west", "east")):
            feed.wait("api", region=region, state="OK", detail=f"same API server as region {other}: {east.url}")


def reports_403(east: kube.Cluster) -> None:
    east.grant("nobody", kube_samples.READ_RULES, "shop")
    with feed_of(east, "nobody", namespaces=["other", "shop"]) as feed:
        feed.wait("api", state="OK")
        feed.wait("list", kind="Node", state="forbidden")
        first = feed.wait("list", kind="Deployment")
        say.check(first["state"] == "forbidden" and "other" in first["detail"], f"403 names the namespace: {first.get('detail')}")
        say.check(bool(feed.find("workload", name="api")), "the permitted namespace is still read")
        east.grant("nobody", kube_samples.READ_RULES)
        feed.wait("list", kind="Deployment", state="ok")


@contextlib.contextmanager
def rate_limited(cluster: kube.Cluster, user: str) -> Iterator[None]:
    """API Priority and Fairness gives the user one seat for nodes, and a request whose body never comes occupies it."""
    root = "/apis/flowcontrol.apiserver.k8s.io/v1"
    limits = {"nominalConcurrencyShares": 0, "borrowingLimitPercent": 0, "limitResponse": {"type": "Reject"}}
    resources = {"verbs": ["*"], "apiGroups": ["*"], "resources": ["nodes", "selfsubjectreviews"], "clusterScope": True}
    rule = {"subjects": [{"kind": "User", "user": {"name": user}}], "resourceRules": [resources]}
    cluster.must("POST", f"{root}/prioritylevelconfigurations",
                 {"metadata": {"name": "tight"}, "spec": {"type": "Limited", "limited": limits}})
    cluster.must("POST", f"{root}/flowschemas", {"metadata": {"name": "tight"}, "spec": {
        "matchingPrecedence": 100, "priorityLevelConfiguration": {"name": "tight"}, "rules": [rule]}})
    with contextlib.ExitStack() as stack:
        def is_rejected() -> bool:
            connection = http.client.HTTPSConnection("127.0.0.1", cluster.port, timeout=60, context=cluster.tls)
            stack.callback(connection.close)
            connection.request("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews",
                               headers={"Authorization": f"Bearer {cluster.tokens[user]}", "Content-Length": "2"})
            return cluster.request("GET", "/api/v1/nodes", user=user)[0] == 429

        wait_until("the rate limit", is_rejected)
        yield
    cluster.must("DELETE", f"{root}/flowschemas/tight")


def backs_off_after_429(east: kube.Cluster) -> None:
    east.grant("operator", kube_samples.READ_RULES)
    with contextlib.ExitStack() as stack:
        with rate_limited(east, "operator"):
            feed = stack.enter_context(feed_of(east, "operator"))
            failed = feed.wait("list", kind="Node")
            say.check(failed["state"] == "failed" and "429" in failed["detail"], f"429 is reported: {failed.get('detail')}")
            say.check(failed["mono_ns"] - feed.events[0]["mono_ns"] >= 19 * 10**8, "two retries each waited for Retry-After")
            feed.wait("list", kind="Deployment", state="ok")
        feed.wait("list", kind="Node", state="ok")


def survives_slow_and_bad_replies(east: kube.Cluster) -> None:
    release = threading.Event()
    replies: dict[str, tuple[int, bytes]] = {}

    def intercept(path: str) -> tuple[int, bytes] | None:
        if "/nodes" in path:
            release.wait()
        if "/statefulsets?limit=250" in path:
            return 200, b" " * (9 << 20)
        return next((reply for part, reply in replies.items() if part in path), None)

    with proxy(east, intercept) as url, feed_of(east, url=url, timeout="2s") as feed:
        try:
            failed = feed.wait("list", kind="Node")
            say.check(failed["state"] == "failed", f"a slow list ends at its deadline: {failed.get('detail')}")
            feed.wait_for_rounds("Deployment", 1)
        finally:
            release.set()
        feed.wait("list", kind="Node", state="ok")
        feed.wait("list", kind="StatefulSet", state="ok")
        say("ok", "a page that is too large is requested again with a smaller limit")
        mark = feed.mark()
        replies.update({"/deployments": (200, b'{"items":[],"metadata":{}'), "/nodes": (200, b"<html>Sign in</html>")})
        for kind in ("Deployment", "Node"):
            feed.wait("list", mark, kind=kind, state="failed", detail="the reply is not a Kubernetes list")
        say.check(not feed.find("gone"), "a truncated or foreign reply removes nothing")


def waits_for_the_kubeconfig(east: kube.Cluster) -> None:
    with configured(kube.kubeconfig({"east": (east, "viewer")})) as config:
        file = pathlib.Path(config).with_name("kubeconfig")
        hidden = file.rename(file.with_name("hidden"))
        with running(config) as feed:
            say.check(str(file) in feed.wait("api", state="ERROR")["detail"], "a missing kubeconfig is named")
            feed.wait("list", kind="Deployment", state="failed")
            hidden.rename(file)
            feed.wait("list", kind="Deployment", state="ok")


def never_requests_secrets(east: kube.Cluster) -> None:
    """Runs after the other cases, whose requests are in the same audit log."""
    with feed_of(east) as feed:
        feed.wait("list", kind="ExternalSecret")
        feed.wait_for_rounds("Deployment", 1)
    events = [event for event in east.audit() if event.get("userAgent", "").startswith("farshore")]
    resources = {event["objectRef"]["resource"] for event in events if "objectRef" in event}
    say.check("deployments" in resources and "secrets" not in resources, f"no Secret was requested, only {sorted(resources)}")
    say.check({event["verb"] for event in events} <= {"get", "list", "watch"}, "all requests were reads")
    lists = [event["requestURI"] for event in events if event["verb"] == "list"]
    say.check(not any("resourceVersion=" in path for path in lists), "no list allowed a reply without etcd")


def shows_faults_as_stale(east: kube.Cluster) -> None:
    """`status --watch` and a recording run beside the feed. The cluster `west` stays healthy."""
    west, = kube.start("west")
    west.grant("viewer", kube_samples.READ_RULES)
    contexts = kube.kubeconfig({"east": (east, "viewer"), "west": (west, "viewer")})
    faults = (("frozen etcd", lambda: east.freeze(kube.ETCD), east.thaw, "NOT READY"),
              ("frozen API server", east.freeze, east.thaw, "UNREACHABLE"),
              ("dead API server", east.kill, east.start, "UNREACHABLE"))
    with (configured(contexts, namespaces=["bulk"], timeout="3s") as config, running(config) as feed, recorded(config) as console,
          Watch(FARSHORE, config, say) as status):
        for name, begin, end, api_state in faults:
            feed.wait_for_rounds("Deployment", 2)
            status.wait("both clusters are fresh", lambda line: stale_regions(line) == [], 120)
            begin()
            mark = feed.mark()
            feed.wait("api", mark, state=api_state)
            for kind in BUILT_IN:
                feed.wait("list", mark, kind=kind, state="failed")
            fresh = feed.find("list", mark, kind="Deployment", state="ok")  # one round may have ended just before the fault
            say.check(len(fresh) <= 1, f"{name}: the watched list is not reported as fresh")
            status.wait(f"{name}: only east is stale", lambda line: stale_regions(line) == ["east"], 120)
            wait_until("the console to report the frozen etcd", lambda: "etcd" in console.read_text())
            west.add_workload("bulk", name.lower().replace(" ", "-"))
            feed.wait("workload", mark, region="west")
            say.check(not feed.find("gone"), f"{name}: west is still read, and east's objects are retained")
            end()
        feed.wait_for_rounds("Deployment", 1)
    west.end()


def stale_regions(status: Json) -> list[str]:
    """Values are overdue after two intervals and one timeout."""
    return [cluster["region"] for cluster in status["kubernetes"] if cluster["age_ms"] is None or cluster["age_ms"] > 5000]


@contextlib.contextmanager
def recorded(config: str) -> Iterator[pathlib.Path]:
    """Runs a recording console, and yields the file with its output."""
    file, output = pathlib.Path(config).with_name("session.frec"), pathlib.Path(config).with_name("console.txt")
    with output.open("w") as sink, subprocess.Popen([FARSHORE, "--config", config, "--plain", "--record", file], stdout=sink) as console:
        try:
            yield output
        finally:
            console.terminate()
    done = subprocess.run([FARSHORE, "verify", "--frames", file], capture_output=True, text=True, timeout=300, check=False)
    say.check(done.returncode == 0 and "intact" in done.stdout, f"the recording verifies {done.stderr}")
    done = subprocess.run([FARSHORE, "replay", "--plain", file], capture_output=True, text=True, timeout=300, check=False)
    say.check("etcd" in done.stdout, f"its replay reports the frozen etcd {done.stderr}")


CASES = (reports_only_changes, discovers_crds, watches_large_lists, lists_without_the_watch_verb, recovers_from_410, reports_401,
         reports_403, backs_off_after_429, survives_slow_and_bad_replies, waits_for_the_kubeconfig, shows_faults_as_stale,
         reports_a_shared_server, never_requests_secrets)


def main() -> None:
    flags = ["--watch-cache=true", "--watch-cache-sizes=statefulsets.apps#0", "--enable-priority-and-fairness=true",
             "--etcd-healthcheck-timeout=1s", "--etcd-readycheck-timeout=1s"]  # so that /readyz fails within the feed's timeout
    east, = kube.start("east", flags=flags)
    os.environ["XDG_STATE_HOME"] = str(east.dir / "state")
    east.grant("viewer", kube_samples.READ_RULES)
    kube_samples.add_built_in(east)
    for kind in ("Deployment", "StatefulSet"):
        kube_samples.add_workloads(east, "bulk", BULK, kind)
    for case in CASES:
        if case.__name__ in sys.argv[3:] or not sys.argv[3:]:
            say.name = case.__name__
            case(east)


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(f"FAIL  {say.name}: {failure}")
