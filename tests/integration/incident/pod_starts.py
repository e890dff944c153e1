"""How long the pods could not start. The figures depend on the machine, so an incident prints them and asserts nothing.

Each start of a pod declares every stream with its consumers. The ledger has `declared` or `undeclared`, with the time that it `began`.
"""


def list_waits(events, pods, now):
    """From when to when one of these running pods tried to declare a stream, through all of its failed starts."""
    waiting = {}
    for event in events:
        if event["event"] in ("declared", "undeclared") and event["by"] in pods:
            key = (event["by"], event["stream"])
            waiting.setdefault(key, event["began"])
            if event["event"] == "declared":
                yield waiting.pop(key), event["at"]
    yield from ((began, now) for began in waiting.values())


def find_longest(waits, *periods):
    """The most seconds of one wait within one of the periods."""
    return max([0, *(min(ended, end) - max(began, start) for began, ended in waits for start, end in periods)])
