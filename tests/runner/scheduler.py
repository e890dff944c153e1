"""Runs jobs side by side, each pool up to its size."""
import dataclasses
import itertools
import os
import queue
import re
import threading
import time

import jobs
from jobs import FAIL, FLAKY, PASS, WHOLE_POOL, Result

RETRY_PHASE = 9


class Scheduler:
    def __init__(self, results, folder, pool_sizes):
        self.results, self.folder, self.pool_sizes = results, folder, pool_sizes
        self.mark = f"{os.getpid()}-{time.time_ns()}-"
        self.numbers = itertools.count()
        self.waiting, self.running, self.ended = [], [], queue.Queue()

    def run(self, new):
        """Run the jobs and those that follow from them. An exception, such as an interrupt, ends all their processes."""
        try:
            self.add(new)
            while self.waiting or self.running:
                self.start_what_fits()
                self.finish(*self.ended.get())
        except BaseException:
            jobs.end_marked(self.mark)
            raise

    def add(self, new):
        """A job that others follow from (a build, the search for a server) runs even if it passed before."""
        self.waiting += [job for job in new if job.then or job.phase == RETRY_PHASE or not self.results.reuse(job.name)]
        self.waiting.sort(key=lambda job: job.rank)

    def slots(self, job):
        return min(job.slots, self.pool_sizes[job.pool])

    def start_what_fits(self):
        phase = min(job.phase for job in self.waiting + self.running)
        for pool, size in self.pool_sizes.items():
            free = size - sum(self.slots(job) for job in self.running if job.pool == pool)
            for job in [job for job in self.waiting if (job.pool, job.phase) == (pool, phase)]:
                if job.is_busy and sum(other.is_busy for other in self.running) >= max(size // 2, 1):
                    continue
                free -= self.slots(job)
                if free < 0:
                    break  # small jobs must not overtake a large one for ever
                self.waiting.remove(job)
                self.running.append(job)
                threading.Thread(target=self.work, args=(job, next(self.numbers)), daemon=True).start()

    def work(self, job, number):
        name = re.sub(r"[^\w.+-]+", "-", job.name) + ("-retry" if job.phase == RETRY_PHASE else "")
        try:
            result = jobs.run(job, f"{self.mark}{number}.", self.folder / f"{name}.log")
        except Exception as error:  # run() waits for an answer from every thread
            result = Result(FAIL, f"the test runner failed: {error!r}")
        self.ended.put((job, result))

    def finish(self, job, result):
        self.running.remove(job)
        self.results.add(job.name, result, job.is_quiet)
        if result.is_untested and job.may_retry:
            print("      will be tried once more at the end, alone", flush=True)
            self.add([dataclasses.replace(job, may_retry=False, phase=RETRY_PHASE, slots=WHOLE_POOL)])
        elif result.verdict in (PASS, FLAKY) and job.then:
            self.add(job.then())
