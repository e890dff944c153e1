"""A full stream is an incident, although no region is unhealthy. The observer's recording has its start, the page and a console's note.

Usage: incidents.py FARSHORE
"""
import datetime
import json
import os
import pathlib
import subprocess
import sys
import time

from checks import check, expect, finish, retry
from testbed import Testbed

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "doubles"))
from webhooks import Receiver

FARSHORE = os.path.abspath(sys.argv[1])
NOTE = "called the mail team"


def seconds(text):
    return datetime.datetime.fromisoformat(text).timestamp()


def listed(site):
    return [row for row in site.json("incidents")["incidents"] if row["problem"] == "stream-full"]


def play(site, receiver, tmux):
    site.configure(notifications={"webhooks": [{"name": "pager", "type": "json", "url": f"{receiver.url}/json/all"}]})
    site.add_stream("app", "east", "EMAILS", subjects=["emails.>"], max_msgs=5, discard="new")
    retry("the mirrors", lambda: site.farshore("setup", "--yes", "--mirrors").returncode == 0)
    site.observe()
    tmux("new-session", "-d", "-x", "120", "-y", "36", "env", "TERM=xterm-256color", FARSHORE, "--config", site.config)
    retry("the console", lambda: "EMAILS" in tmux("capture-pane", "-p"))

    with site.client("app", "east") as app:
        check("the stream refuses writes", any("maximum messages" in str(app.request("emails.a", "x")) for _ in range(6)))
    began = time.time()
    retry("the page", lambda: any("EMAILS is full" in body["summary"] for body in receiver.accepted("/json")))
    tmux("send-keys", "m", NOTE, "Enter")
    start = retry("an open incident", lambda: listed(site))[0]["start"]

    def export(form):
        return site.farshore("export", "--incident", start, "--format", form).stdout

    site.api("app", "east", "STREAM.PURGE.EMAILS")
    ended = time.time()
    retry("the incident's end", lambda: listed(site)[0]["end"])
    retry("the console's note in the observer's recording", lambda: NOTE in export("markdown"), 60)
    rows, page = listed(site), export("markdown")
    print(site.farshore("incidents").stdout, page)
    expect("two recordings have one incident, and the observer's is chosen", len(rows) == 1 and "-observe-" in rows[0]["recording"], rows)
    expect("it has the true start", abs(seconds(start) - began) < 5, rows, began)
    expect("it has the true end", abs(seconds(rows[0]["end"]) - ended) < 5, rows, ended)
    for part in ("# Post-mortem: stream EMAILS is full", "| notified |", "notified: pager (critical)", "| resolved |"):
        expect(f"the post-mortem has {part}", part in page)
    incidents = json.loads(export("json"))["incidents"]
    expect("the JSON has only that incident", [row["times"]["fault"]["at"] for row in incidents] == [rows[0]["start"]], incidents, rows)
    expect("its note is there once", sum(NOTE in line["text"] for line in incidents[0]["log"]) == 1, incidents[0]["log"])
    replay = site.farshore("replay", "--incident", start, "--plain")
    expect("a replay shows it", replay.returncode == 0 and "EMAILS is full" in replay.stdout, replay.stdout, replay.stderr)
    expect("a series covers it", export("csv").count("\n") > 10)
    verified = site.farshore("verify", "--frames", rows[0]["recording"])
    expect("the recording verifies", verified.returncode == 0, verified.stdout)
    absent = site.farshore("export", "--incident", "2020-01-01T00:00:00Z", "--format", "json")
    expect("another time has no incident", absent.returncode == 3 and "no such incident" in absent.stderr, absent.stderr)


def main():
    def tmux(*words):
        return subprocess.run(["tmux", "-S", f"{site.dir}/tmux", "-f", "/dev/null", *words], env={**site.env, "LANG": "C.UTF-8"},
                              capture_output=True, text=True, check=False).stdout

    with Receiver() as receiver, Testbed(accounts=None, has_tls=False, farshore=FARSHORE) as site:
        try:
            play(site, receiver, tmux)
        finally:
            print(tmux("capture-pane", "-p"))
            tmux("kill-server")
    finish()


main()
