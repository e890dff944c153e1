"""Runs of several streams at once: one stream fails, or the run is killed."""
import collections
import signal

from failover_scene import Run

GROUP = 3  # streams of one run


def one_fails(scene, streams):
    """The first stream's mirror is deleted after the plan was made."""
    names = [streams.take() for _ in range(GROUP)]
    run = Run(scene, *streams.words(*names), stop='"step":"keep"', hold=True)
    let_go = run.wait_until_held()
    scene.say.check(scene.ask(f"STREAM.DELETE.{names[0]}_MIRROR").get("success") is True, "a mirror is deleted in mid-run")
    let_go()
    code, last = run.end()
    scene.say.check(code == 2 and [row["stream"] for row in last.get("unfinished", [])] == names[:1] and names[0] in last["text"],
                    f"the run ends STOPPED, and lists that stream alone: {last}")
    for name in names[1:]:
        streams.check(name, "beside a stream that failed")


def check_requests(scene, lines, title):
    """A request is sent again only if the killed process heard no answer to it, or a refusal."""
    answered = {line["request"]: line["outcome"] for line in lines if line["kind"] == "answer"}
    sent = collections.Counter((line["step"], line["subject"]) for line in lines
                               if line["kind"] == "intent" and answered.get(line["request"], "REFUSED") != "REFUSED"
                               and line["step"].split(".")[0] in ("fence", "promote", "open", "consumer"))
    again = [step for (step, _), count in sent.items() if count > 1]
    scene.say.check(not again, f"{title}: no answered request was sent twice {again}")


def killed(scene, streams, text, where):
    names = [streams.take() for _ in range(GROUP)]
    title = f"{GROUP} streams, killed {where} {text}"
    code, last = Run(scene, *streams.words(*names), stop=text, where=where).end()
    scene.say.check(code == -signal.SIGKILL, f"{title}: it is dead {last if code >= 0 else ''}")
    run = scene.runs()[-1]
    code, last = Run(scene, "--resume", run, may_repeat=False).end()
    scene.say.check(code == 0, f"{title}: resumed and done {last}")
    for name in names:
        streams.check(name, title)
    check_requests(scene, scene.journal(run), title)
