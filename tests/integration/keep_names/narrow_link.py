"""On a narrow link, the first mirrors and a switchover lose nothing, and no client's request times out.

If all streams are copied at once, the link's backlog is longer than the clients' timeout. One stream alone needs less than 2 s for a copy.

usage: narrow_link.py FARSHORE
"""
import sys

from bandwidth import POD_STREAM, TIMEOUT_S, NarrowSite, longest
from checks import check, expect, finish

MBIT = 40
MEGABYTES = {POD_STREAM: 0.1, **{f"BULK{number}": 8 for number in range(6)}}


def check_stage(site, title, outcome):
    check(f"{title} is DONE, after {outcome.seconds:.0f} s", outcome.result == "DONE", outcome)
    waits = site.take_waits()
    print(f"the longest wait of a publisher: {longest(waits, 'publisher')}; of a pod: {longest(waits, 'pod')}")
    late = [f"{wait.kind}: {wait}" for wait in waits if wait.seconds >= TIMEOUT_S]
    expect(f"each publish and declaration succeeds within {TIMEOUT_S} s during {title}", not late, late)


def main():
    with NarrowSite(sys.argv[1], MEGABYTES, MBIT) as site:
        check_stage(site, "`setup --mirrors`", site.create_mirrors())
        check_stage(site, "the switchover", site.run_plan("switchover"))
        site.audit()
    finish()


if __name__ == "__main__":
    main()
