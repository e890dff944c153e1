"""Whatever ends the protection raises an alert in a real Prometheus with the shipped rules, and a webhook. Nothing else does.

Usage: pages.py FARSHORE

setup/printed_logins.py runs the scheduled check with the least privileges, across domains, and through a failover.
"""
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import time

import parts
import promtool
from checks import ApiError, check, expect, finish, retry
from nkeys import openssl
from operator_mode import write_private
from servers import die_with_parent, free_ports
from testbed import HTTP, Testbed

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "doubles"))
from webhooks import Receiver

FARSHORE = os.path.abspath(sys.argv[1])
DAY = 86400


def ending_in(seconds):
    """The dates of a JWT that was issued a year ago."""
    return {"iat": int(time.time()) - 365 * DAY, "exp": int(time.time()) + seconds}


class Site(Testbed):
    """Two observers, whose configuration names the operator's files and a custom step that their machine lacks."""

    def __init__(self, receiver):
        if not os.environ.get("FARSHORE_PROMETHEUS"):
            print("no Prometheus: FARSHORE_PROMETHEUS is empty; `scripts/fetch/promtool prometheus` prints its value")
            sys.exit(77)
        super().__init__(farshore=FARSHORE)
        self.receiver, self.observers, self.watchers = receiver, [], []
        self.prometheus, *self.listeners = (f"127.0.0.1:{port}" for port in free_ports(3))
        self.env["no_proxy"] = "127.0.0.1"
        self.configure(name="shop", verdict={"hold": "20s", "clear": "4s"}, failover={"keep_names": True})
        self.add_stream("ORDERS", "east", "ORDERS", subjects=["orders.>"])
        self.mirror()
        self.start_watchers()
        self.start_observers()
        config = write_private(f"{self.dir}/prometheus.yml", json.dumps({
            "global": {"scrape_interval": "3s", "evaluation_interval": "3s"}, "rule_files": [str(promtool.RULES)],
            "scrape_configs": [{"job_name": "farshore", "honor_labels": True, "static_configs": [{"targets": self.listeners}]}]}))
        self.children.append(subprocess.Popen(
            [os.environ["FARSHORE_PROMETHEUS"], f"--config.file={config}", f"--storage.tsdb.path={self.dir}/tsdb",
             f"--web.listen-address={self.prometheus}", "--log.level=warn"], preexec_fn=die_with_parent))

    def __exit__(self, *details):
        for observer in self.observers[-1:]:
            print(pathlib.Path(observer.log).read_text())
        for body in self.receiver.accepted("/json"):
            print(body["at"], body["severity"], body["summary"], body["detail"])
        super().__exit__(*details)

    def super_cluster(self, *arguments):
        """The gates get an account of their own, or the check `privileges` would warn."""
        system, self.gate = self.operator.system, self.operator.account("GATE", has_jetstream=False)
        services = {system: ["$SYS.REQ.SERVER.*.JSZ", "$SYS.REQ.SERVER.*.HEALTHZ"], self.gate: ["farshore.gate.>"]}
        for own, other in ((system, self.gate), (self.gate, system)):
            own.jwt = own.sign(exports=[{"subject": subject, "type": "service", "response_type": "Stream"} for subject in services[own]],
                               imports=[{"subject": subject, "type": "service", "account": other.key} for subject in services[other]])
        super().super_cluster(*arguments)

    def server_config(self, region, name):
        text = super().server_config(region, name)
        return text if region == "arbiter" else text.replace("server_tags: [", 'server_tags: ["farshore:gate", ')

    def mirror(self):
        done = self.farshore("setup", "--yes", "--mirrors")
        check("setup succeeds", done.returncode == 0, done.stdout + done.stderr)

    def start_watchers(self, **dates):
        for watcher in self.watchers:
            watcher.terminate()
            watcher.wait()
        settings = {**self.default_settings(), "gate": {"lock_account": self.accounts["ORDERS"].key}}
        settings["nats"] = {"tls": {"ca": self.ca}, "view": {"creds_file": self.gate.user("gate", **dates)}}
        config = write_private(f"{self.dir}/gate.yaml", json.dumps(settings))
        self.watchers = [self.spawn("gate", "watch", "--store", f"{self.dir}/{region}-n1", "--region", region, "--name", f"{region}-n1",
                                    config=config) for region in ("east", "west")]

    def start_observers(self, **dates):
        for observer in self.observers:
            observer.terminate()
            check("SIGTERM stops an observer", observer.wait(120) == 0)
        settings = json.loads(pathlib.Path(self.config).read_text())
        system, *apps = ({"creds_file": f"{account.folder}/operator.creds"} for account in self.accounts.values())
        settings["nats"].update(view={"creds_file": self.accounts["SYS"].user("view", **dates)}, operator={"sys": system, "app": apps})
        settings["failover"]["steps"] = [{"name": "database", "command": [f"{self.dir}/absent"]}]
        settings["notifications"] = {"webhooks": [{"name": "bus", "type": "json", "url": f"{self.receiver.url}/json/all"}]}
        self.observed = write_private(f"{self.dir}/observer.yaml", json.dumps(settings))
        self.observers = [self.spawn("observe", "--listen", address, "--check-interval", "5s", config=self.observed,
                                     log=f"observer-{at}.log") for at, address in enumerate(self.listeners)]

    def query(self, expression):
        with HTTP.open(f"http://{self.prometheus}/api/v1/query", f"query={expression}".encode(), timeout=30) as reply:
            return [row["metric"] for row in json.load(reply)["data"]["result"]]

    def alerts(self, since=None):
        """Those that fire, or that have fired since then: "NotReady", "ReadinessAtRisk:expiry"."""
        rows = self.query('ALERTS{alertstate="firing"}' + (f"[{int(time.time() - since)}s]" if since else ""))
        return {row["alertname"].removeprefix("Farshore") + (f":{row['check']}" if "check" in row else "") for row in rows}

    def posted(self, state, text=""):
        return [body for body in self.receiver.accepted("/json") if body["state"] == state and text in json.dumps(body)]

    def wait_for_page(self, what, alert, state, text="", most=1):
        retry(f"{what}: the alert {alert}", lambda: alert in self.alerts(), 300)
        posts = retry(f"{what}: the webhook {state}", lambda: self.posted(state, text))
        expect(f"{what} raises {alert}, and one incident", len(posts) <= most and len({post["dedup_key"] for post in posts}) == 1, posts)

    def wait_until_quiet(self):
        """Until both observers have results and a new check, and no alert fires."""
        since = time.time()

        def is_quiet():
            if alerts := self.alerts():
                raise ApiError(alerts)
            return (len(self.query('farshore_readiness_result{check="plan"}')) == 2 and
                    len(self.query(f"farshore_readiness_age_seconds<{time.time() - since - 10}")) == 2)
        retry("a deployment without alerts", is_quiet)


def decay():
    began = time.time()
    with Receiver() as receiver, Site(receiver) as site:
        site.wait_until_quiet()
        unchecked = {row["check"] for row in site.query("farshore_readiness_result==4")}
        expect("what needs the operator is NOT CHECKED", {"logins", "limits", "plan", "custom_steps"} <= unchecked, unchecked)
        found = {row["id"]: row["result"] for row in json.loads(site.farshore("check", "--json", config=site.observed).stdout)["checks"]}
        expect("a plain check stops for it", found["logins"] == found["custom_steps"] == "STOP", found)
        expect("a healthy deployment raises nothing", not site.alerts(began) and not site.posted("AT RISK"), site.alerts(began))

        for account, name in (("ORDERS", "LATE"), ("BILLING", "INVOICES")):
            site.add_stream(account, "east", name, subjects=[name.lower() + ".>"])
            site.wait_for_page(f"{account}/{name} without a mirror", "NotReady", "NOT READY", name)
            site.mirror()
            site.wait_until_quiet()

        folder = site.accounts["SYS"].folder  # only the operator's own user may be a view login in the system account
        os.link(f"{folder}/view.creds", f"{folder}/operator.creds")
        for account in site.app_accounts:
            account.user("operator", **ending_in(100 * DAY))
        retry("a check of the operator's logins", lambda: site.query('farshore_readiness_result{check="plan"}==0'))
        site.accounts["BILLING"].user("operator", **ending_in(20 * DAY))
        site.wait_for_page("an operator's login that expires soon", "ReadinessAtRisk:expiry", "AT RISK", "user JWT expires in 19d")
        site.accounts["BILLING"].user("operator", **ending_in(-60))
        site.wait_for_page("an operator's login that has expired", "NotReady", "NOT READY", "has expired")
        site.accounts["BILLING"].user("operator")
        site.wait_until_quiet()
        ends = [post for post in site.posted("ENDED", "not-ready") if post["previous_state"]]  # the others follow a start
        expect("each page has one end", len(site.posted("NOT READY")) == len(ends) == 3)

        site.start_watchers(**ending_in(50))
        site.wait_for_page("a gate's login that expires soon", "ReadinessAtRisk:expiry", "AT RISK", "gate's user JWT")
        site.wait_for_page("the lockout of all watchers", "ReadinessAtRisk:watchers", "AT RISK", "watcher")


def outages():
    began = time.time()
    with Receiver() as receiver, Site(receiver) as site:
        site.wait_until_quiet()
        for region in ("arbiter", "west", "east"):
            site.kill(region, signal.SIGTERM)
            time.sleep(3)
            site.start(region)
            site.wait_for_meta_leader()
        site.wait_until_quiet()
        expect("a rolling restart pages no one", "NotReady" not in site.alerts(began) and not site.posted("NOT READY"))

        site.start_observers(**ending_in(20))
        # A blind observer stops its heartbeat so that another can take over. If that is blind too, both post.
        site.wait_for_page("an observer's login that has expired", "ObserverBlind", "BLIND", most=2)
        expect("the observers call themselves blind", len(site.query("farshore_own_link==7")) == 2)
        rows = site.query('ALERTS{severity="critical",alertname!="FarshoreObserverBlind"}')
        expect("no other critical alert is due", not rows, rows)
        site.start_observers()
        site.wait_until_quiet()

        site.kill("east")
        site.wait_for_page("the primary's death", "RegionDown", "DOWN")
        time.sleep(20)  # two checks would fit
        expect("neither adds a readiness page", "NotReady" not in site.alerts(began) and not site.posted("NOT READY"))


def reissue(site, name, age_days, left_days, out=None):
    """Signs the key NAME.key again, with these dates."""
    path, now = f"{site.dir}/{name}", time.time()
    database, serial = write_private(f"{path}.index", ""), write_private(f"{path}.serial", "01")
    config = write_private(f"{path}.cnf", f"[ca]\ndefault_ca=own\n[own]\ndatabase={database}\nserial={serial}\nnew_certs_dir={site.dir}\n"
                                          "default_md=sha256\ncopy_extensions=copy\npolicy=any\n[any]\ncommonName=supplied\n")
    subject, extension = ("test-ca", "basicConstraints=CA:TRUE") if name == "ca" else ("nats", "subjectAltName=IP:127.0.0.1")
    openssl("req", "-new", "-key", f"{path}.key", "-subj", f"/CN={subject}", "-addext", extension, "-out", f"{path}.csr")
    start, end = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(now + days * DAY)) for days in (-age_days, left_days))
    openssl("ca", "-batch", "-notext", "-config", config, "-keyfile", f"{site.dir}/ca.key", "-in", f"{path}.csr", "-startdate", start,
            "-enddate", end, "-out", out or f"{path}.pem", *(["-selfsign"] if name == "ca" else ["-cert", site.ca]))


def certificates():
    with Testbed(farshore=FARSHORE) as site:
        def expect_expiry(what, result, *patterns):
            for region, (name,) in site.regions.items():
                site.stop(name)
                site.launch(name, site.server_config(region, name))
                site.wait_until_listening(name)
            site.wait_for_meta_leader()
            found = site.checks()["expiry"]
            text = "\n".join(f"{item['name']}: {item['evidence']}" for item in found["items"] if item["result"] == result)
            expect(what, found["result"] == result and all(re.search(pattern, text) for pattern in patterns), found)

        site.configure()
        reissue(site, "ca", 1, 900000)
        reissue(site, "server", 0.5, 0.5)
        expect_expiry("a certificate for one day is fine at noon", "GO", "CN=nats: .* in 11h", "CN=test-ca")
        reissue(site, "ca", 3000, 25)
        reissue(site, "server", 300, 10)
        reissue(site, "server", 300, 5, f"{site.dir}/client.pem")
        site.accounts["BILLING"].jwt = site.accounts["BILLING"].sign(ending_in(3 * DAY))
        site.configure(nats={"tls": {"ca": site.ca, "cert": f"{site.dir}/client.pem", "key": site.tls.key}})
        expect_expiry("check warns before each end", "WARN", "CA certificate expires in 24d", "CN=nats: .* in 9d", "west-n1: .* in 9d",
                      "west/view: the client certificate expires in 4d", "BILLING: the account JWT expires in 2d")
        reissue(site, "server", 300, -2)
        expect_expiry("an expired server certificate is a STOP", "STOP", "server certificate expired 2d ago")


for part in parts.select([decay, outages, certificates]):
    part()
finish()
