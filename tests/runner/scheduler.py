"""Runs jobs side by side, as far as their CPU weights fit the machine."""
import contextlib
import dataclasses
import itertools
import math
import os
import queue
import re
import threading
import time

import failures
import jobs
from jobs import FAIL, FLAKY, PASS, Result

LOOK_S = 0.5
LAB_SPACING_S = 2  # a lab costs most while it starts
RESTING_CORES = 0.5  # booked for a long lab while it only waits
MOST_QUEUED = 1  # threads of labs that wait for each core. With more, the machine has other work, and no further lab starts.


class Scheduler:
    """Idle jobs take only the time that the others leave, so they have a budget of their own."""

    def __init__(self, results, folder, cores, failed_folder):
        self.results, self.folder, self.cores, self.failed_folder = results, folder, cores, failed_folder
        self.mark = f"{os.getpid()}-{time.time_ns()}-"
        self.numbers = itertools.count()
        self.waiting, self.running, self.ended = [], {}, queue.Queue()  # running: the jobs by their marks
        self.next_lab = -math.inf
        self.is_ending = False  # the jobs that fail from now on were ended by the runner

    def run(self, new):
        """Run the jobs and those that follow from them. An exception, such as an interrupt, ends all their processes."""
        try:
            self.add(new)
            while self.waiting or self.running:
                self.start_what_fits()
                with contextlib.suppress(queue.Empty):
                    self.finish(*self.ended.get(timeout=LOOK_S))
        except BaseException:
            self.is_ending = True
            jobs.end_marked(self.mark)
            raise

    def add(self, new):
        """A job that others follow from (a build, the search for a server) runs even if it passed before."""
        self.waiting += [job for job in new if job.then or not self.results.reuse(job.name)]
        self.waiting.sort(key=lambda job: job.rank)

    def is_resting(self, job):
        return job.is_long and jobs.resting_file(self.log_of(job)).exists()

    def fits(self, job):
        """A resting lab lends its cores to a job without servers, which is short, and to a long lab, which will soon rest too.

        Any other lab might be in its outage when the first one goes on."""
        others = [other for other in self.running.values() if other.is_idle == job.is_idle]
        lenders = [other for other in others if (job.is_long or not job.is_lab) and self.is_resting(other)]
        if not others or (others == lenders and self.cores >= 2):
            return True
        booked = sum(min(other.weight, RESTING_CORES) if other in lenders else other.weight for other in others)
        return booked + job.weight <= self.cores + 1e-9

    def may_start_lab(self):
        queued = sum(jobs.meter.queued(mark) for mark, job in self.running.items() if job.is_lab)
        return time.monotonic() >= self.next_lab and queued <= MOST_QUEUED * self.cores

    def start_what_fits(self):
        unfinished = {job.name for job in (*self.waiting, *self.running.values())}
        is_lab_due = False  # the room is kept for it
        for job in list(self.waiting):
            if unfinished.intersection(job.after) or (is_lab_due and not job.is_idle) or not self.fits(job):
                continue
            if job.is_lab and not self.may_start_lab():
                is_lab_due = True
                continue
            if job.is_lab:
                self.next_lab = time.monotonic() + LAB_SPACING_S
            self.waiting.remove(job)
            mark = f"{self.mark}{next(self.numbers)}."
            self.running[mark] = job
            threading.Thread(target=self.work, args=(job, mark), daemon=True).start()

    def log_of(self, job):
        return self.folder / (re.sub(r"[^\w.+-]+", "-", job.name) + ".log")

    def save_failure(self, job, result):
        facts = {"job": job.name, "reason": result.reason, "source": self.results.source,
                 "load": f"{result.seconds:.0f} s, CPU {result.cpu_s:.0f} s, delay {result.delay_s:.1f} s",
                 "command": failures.describe_command(job.command, job.cwd, job.env)}
        return dataclasses.replace(result, evidence=failures.save(self.failed_folder, result.log, facts))

    def work(self, job, mark):
        log = self.log_of(job)
        try:
            failures.discard(log)  # of a run that was killed
            result = jobs.run(job, mark, log)
            if result.verdict == FAIL and not self.is_ending:
                result = self.save_failure(job, result)
            failures.discard(log)
        except Exception as error:  # run() waits for an answer from every thread
            result = Result(FAIL, f"the test runner failed: {error!r}")
        self.ended.put((mark, result))

    def stop(self):
        """End the running jobs without a verdict, and start no more."""
        self.waiting.clear()
        self.is_ending = True
        while self.running:
            jobs.end_marked(self.mark)
            with contextlib.suppress(queue.Empty):
                del self.running[self.ended.get(timeout=LOOK_S)[0]]

    def finish(self, mark, result):
        job = self.running.pop(mark)
        self.results.add(job.name, result, job.is_quiet)
        if result.verdict == FAIL and job.is_required:
            self.stop()
        elif result.verdict in (PASS, FLAKY) and job.then:
            self.add(job.then())
