"""Cases with streams of their own share one deployment, and one outage or move.

A case is a generator function. It prepares its streams, and each `yield` waits for the next step of the story:

    def a_sealed_stream_is_left_out(site):
        site.mirrored("YEAR", ...)
        plan = yield ["G7"]                 # the waivers that its streams need
        check("the plan names it", ...)
        result = yield
        check("its mirror is still a mirror", ...)

    with Cases(site, a_sealed_stream_is_left_out, ...) as cases:    # runs each case to its first yield, in this order
        site.kill("east")
        cases.resume(plan := site.plan_once_dead())
        cases.resume(site.execute(plan, waive=cases.waive))

A case that fails is left out of the later steps. The others go on, and the block then fails with the name of each failed case.
FARSHORE_TEST_CASE=NAME runs the story with that case alone.
"""
import os
import sys
import traceback

import checks


class Cases:
    def __init__(self, site, *cases):
        names, wanted = [case.__name__ for case in cases], os.environ.get("FARSHORE_TEST_CASE")
        if wanted and wanted not in names:
            sys.exit(f"there is no case {wanted}, only: {' '.join(names)}")
        self.waiting = {case.__name__: case(site) for case in cases if not wanted or case.__name__ == wanted}
        self.waive, self.failures = [], []

    def __enter__(self):
        self.resume()
        return self

    def resume(self, value=None):
        """Runs each case to its next yield. The yield at which it has waited returns this value."""
        for name, case in list(self.waiting.items()):
            print("----", name, flush=True)
            known = len(checks.failed)
            try:
                self.waive += case.send(value) or []
            except StopIteration:
                del self.waiting[name]
            except (Exception, SystemExit) as error:
                traceback.print_exc()
                self.failures.append(f"{name}: {error}")
                del self.waiting[name]
            self.failures += [f"{name}: {title}" for title in checks.failed[known:]]

    def __exit__(self, kind, value, trace):
        if kind is None:
            self.failures += [f"{name}: the story ended before this case" for name in self.waiting]
        for failure in self.failures:
            print("FAIL", failure, flush=True)
        if kind is None and self.failures:
            sys.exit("failed cases: " + ", ".join(dict.fromkeys(failure.partition(":")[0] for failure in self.failures)))
