"""Runs of several streams at once: one that fails, and a kill at every line of the journal."""
import collections
import os
import signal

from failover_scene import Run
from failover_stops import dead_streams
from guards import AFTER_KILLED_RUN, AFTER_LOSS
from labs import LATE

GROUP = 3  # streams of one run
MANY = 132  # streams in the lab of play_kills()


def start(scene, streams, names, *words, **stop):
    """One run for all of them."""
    selection = ["--streams", ",".join(names)]
    if getattr(streams, "group_plan", None) is None:
        streams.group_plan = scene.wait_plan("failover", *selection, waive=["G13"], retry_on=AFTER_LOSS + AFTER_KILLED_RUN)
    plan = streams.group_plan  # the phrase depends only on the number of streams
    return Run(scene, "failover", *selection, "--confirm", plan["confirm"], *scene.waivers(plan), *words, **stop)


def one_fails(scene, streams):
    """The first stream's mirror is deleted after the plan was made."""
    names = [streams.take() for _ in range(GROUP)]
    run = start(scene, streams, names, stop='"step":"keep"', hold=True)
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
    """Returns how many steps were in flight at the kill; None if the run was over before that line."""
    names = [streams.take() for _ in range(GROUP)]
    title = f"{GROUP} streams, killed {where} {text}"
    code, last = start(scene, streams, names, stop=text, where=where).end()
    if code == 0:
        return None
    scene.say.check(code == -signal.SIGKILL, f"{title}: it is dead {last if code >= 0 else ''}")
    run = scene.runs()[-1]
    lines = scene.journal(run)
    in_flight = {line["step"] for line in lines if line["kind"] == "intent"} - {line["step"] for line in lines if line["kind"] == "outcome"}
    if lines[-1]["kind"] != "end":
        code, last = Run(scene, "--resume", run, may_repeat=False).end()
        if last["result"] == "REFUSED":  # it had sent nothing: that is its end
            code, last = start(scene, streams, names).end()
        elif code != 0 and "remedy" in last and LATE > 1:  # a guard: a busy machine had not heard the observer yet
            scene.say("--", f"{title}: once more, as {last['text']}")
            code, last = Run(scene, "--resume", run, may_repeat=False).end()
        scene.say.check(code == 0, f"{title}: resumed and done {last}")
        if last.get("keeper"):  # dozens of them would slow the later runs
            os.kill(last["keeper"], signal.SIGTERM)
    for name in names:
        streams.check(name, title)
    check_requests(scene, scene.journal(run), title)
    return len(in_flight) if lines[-1]["kind"] != "end" else None


def play_few(scene, streams):
    killed(scene, streams, streams.taking_over, "behind")
    one_fails(scene, streams)


def play_kills(scene):
    streams, in_flight = dead_streams(scene, MANY), []
    places = ("behind", "torn", "before")
    stride = 1 if scene.version >= (2, 12) else 2  # a restore takes more lines than the lab has streams
    for count in range(MANY // GROUP):
        steps = killed(scene, streams, f'{{"n":{2 + count * stride},', places[count % 3])
        if steps is None:
            break
        in_flight.append(steps)
    scene.say.check(len(in_flight) > 20, f"killed at {len(in_flight)} points")
    scene.say.check(max(in_flight) > 1, f"several steps were in flight at some of them: {in_flight}")
