"""Starvation as a fault: processes are stopped and continued in bursts, as on an overloaded machine. It uses no CPU time itself.

An episode is written MOMENT:VICTIM:STRENGTH, such as leaving:west:heavy. VICTIMS and BURSTS list the words.
"""
import collections
import math
import random
import signal
import sys
import threading
import time

VICTIMS = {  # by moment, as in tenants.py; east and west stand for their servers
    "late": ("east", "west", "observer"),
    "outage": ("west", "observer"),
    "leaving": ("west", "observer", "run"),
    "returned": ("east", "west"),
    "homing": ("east", "west", "run"),
}
BURSTS = {"light": (0.02, 0.3), "medium": (0.2, 1.5), "heavy": (1, 3)}  # the shortest and the longest stop, in seconds
EPISODE_S = (12, 24)
RECOVERY_S = 30  # for elections, for mirrors to reconnect, and for a verdict to clear

Episode = collections.namedtuple("Episode", "moment victim strength")


def pick_starvation(seed, story):
    """It has dice of its own, so that the rest of a seed's schedule stays the same."""
    dice = random.Random(f"starvation {seed}")
    moments = [moment for moment in VICTIMS if story == "outage" or moment != "outage"]
    moments.remove(dice.choice(moments))
    return ",".join(f"{moment}:{dice.choice(VICTIMS[moment])}:{dice.choice(list(BURSTS))}" for moment in moments)


def parse_starvation(text):
    for word in () if text == "no" else text.split(","):
        episode = Episode(*(*word.split(":", 2), "", "")[:3])
        if episode.victim not in VICTIMS.get(episode.moment, ()) or episode.strength not in BURSTS:
            sys.exit(f"{word} is not an episode of starvation. The victims are {VICTIMS}, and the strengths {list(BURSTS)}")
        yield episode


class Starvation:
    """find_runs() gives the processes of the runs. `stalls` has the times between which servers were stopped."""

    def __init__(self, site, text, seed, find_runs):
        self.site, self.seed, self.find_runs, self.script = site, seed, find_runs, list(parse_starvation(text))
        self.stalls, self.ends_at = [], -math.inf

    def act_at(self, moment):
        return any(episode.moment == moment for episode in self.script)

    def has_struck_since(self, since):
        """Whether the deployment was starved, or still recovering, at any time since then."""
        return since < self.ends_at + RECOVERY_S

    def reach(self, moment):
        """Begins the episodes that are due, and returns the seconds until the last one ends."""
        for episode in [episode for episode in self.script if episode.moment == moment]:
            self.script.remove(episode)
            dice = random.Random(f"{episode} {self.seed}")
            seconds = dice.uniform(*EPISODE_S)
            self.ends_at = max(self.ends_at, time.time() + seconds)
            self.site.note(f"starvation of {episode.victim} for {seconds:.0f} s ({episode.strength})")
            thread = threading.Thread(target=self.starve, args=(episode, dice, time.monotonic() + seconds), daemon=True)
            thread.start()
            self.site.later(seconds, thread.join)
        return max(0, self.ends_at - time.time())

    def find_processes(self, victim):
        if victim in self.site.regions:
            processes = map(self.site.running.get, self.site.regions[victim])
        else:
            processes = self.find_runs() if victim == "run" else [self.site.observer]
        return [process for process in processes if process and process.poll() is None]

    def starve(self, episode, dice, until):
        """Each burst stops some or all of the victim's processes, which then run for about as long."""
        while time.monotonic() < until:
            seconds, processes, began = dice.uniform(*BURSTS[episode.strength]), self.find_processes(episode.victim), time.time()
            stopped = dice.sample(processes, dice.randint(1, len(processes))) if processes else []
            for process in stopped:
                process.send_signal(signal.SIGSTOP)
            time.sleep(seconds)
            for process in stopped:
                process.send_signal(signal.SIGCONT)
            if stopped and episode.victim in self.site.regions:
                self.stalls.append((began, time.time()))
            time.sleep(max(0, min(seconds * dice.uniform(0.3, 1.5), until - time.monotonic())))
