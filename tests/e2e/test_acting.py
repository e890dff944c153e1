"""A region dies, and the console is armed, asked for a failover, and told its sentence.

Everything on a real lab. What reaches the servers is counted by themselves: their audit of the JetStream
API. Before a sentence was typed, whatever else was pressed or pasted, it holds no change. Then runs are
made stream by stream: the terminal is lost in the midst of one, the console is killed in the next, and it
is opened again. Skipped without a nats-server.
"""

import glob
import hashlib
import json
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import threading
import time
import unittest

import evidence
from terminal import Terminal
import labs
from servers import Client, server_path

PROGRAM = os.environ["FARSHORE"]
SERVER = server_path()
KEY_S = 0.07  # between two keys of a person
WILD_KEYS = 10000
READY = rb"type the phrase first"
TYPE = rb"Type (failover lab rg2 \d(?: [a-zA-Z0-9,:-]+)*)"
CHANGES = ("CREATE", "UPDATE", "DELETE", "RESTORE", "PURGE", "SNAPSHOT", "REMOVE", "STEPDOWN", "RESCUE")


class Audit(threading.Thread):
    """What the servers say was asked of the JetStream API by a console or a run of it.

    2.9 does not tell who asked: then it is anybody, who must not change anything either.
    """

    def __init__(self, client):
        super().__init__(daemon=True)
        self.client = client
        self.client.send("SUB $JS.EVENT.ADVISORY.API 7\r\nPING\r\n")
        self.client.socket.settimeout(None)
        self.asked = []
        self.start()

    def end(self):
        """Nobody listens any more."""
        self.client.socket.shutdown(socket.SHUT_RDWR)
        self.join()
        self.client.close()

    def run(self):
        file = self.client.file
        while True:
            words = file.readline().split()
            if not words:
                return
            if words[0] == b"PING":
                self.client.send("PONG\r\n")
            elif words[0] == b"MSG":
                event = json.loads(file.read(int(words[-1]) + 2) or "{}")
                name = event.get("client", {}).get("name", "farshore/?")
                if words[1] == b"$JS.EVENT.ADVISORY.API" and name.startswith("farshore/"):
                    self.asked.append((name, event["subject"]))

    def changes(self):
        """Requests of ours that change something."""
        return [row for row in self.asked if any(word in row[1] for word in CHANGES)]


class Acting(unittest.TestCase):
    """One lab whose first region is gone."""

    def setUp(self):
        self.begun = time.monotonic()
        self.lab = labs.Lab(PROGRAM, SERVER, labs.Say("acting"), "--streams", "1", has_observer=True)
        self.lab.__enter__()
        self.addCleanup(self.lab.__exit__, None, None, None)
        self.state = evidence.make_folder("farshore-acting-")
        self.addCleanup(evidence.remove_folder, self.state)

    def say(self, what):
        """What has passed, and since when the test runs."""
        labs.Say("acting")("ok", "%s, after %.0f s" % (what, time.monotonic() - self.begun))

    def client(self):
        """Of the streams' account in the standby."""
        with open(os.path.join(self.lab.dir, "password.app"), encoding="utf-8") as file:
            return Client(self.lab.nodes["rg2-n1"]["client_port"], "app", file.read().strip())

    def info(self, stream):
        """What the servers say of it."""
        client = self.client()
        answer = client.request("$JS.API.STREAM.INFO." + stream, {})
        client.close()
        return answer

    def open(self, config=None):
        """The console, with a journal of its own."""
        terminal = Terminal([PROGRAM, "--config", config or self.lab.config, "--ascii"],
                            env={"XDG_STATE_HOME": self.state})
        self.addCleanup(terminal.close)
        self.assertTrue(terminal.read_until(b"LIVE"))
        return terminal

    def type(self, terminal, text):
        """Key by key, as a person."""
        for byte in text.encode():
            terminal.type(bytes([byte]))
            terminal.read_for(KEY_S)

    def leave(self, terminal):
        """ESC for the form, q for the console; on a busy machine both may come as one key: again."""
        for _ in range(5):
            self.type(terminal, "\x1b")
            self.screen(terminal)
            self.type(terminal, "q")
            if terminal.wait(5) is not None:
                break
        self.assertEqual(terminal.wait(0), 0)

    def screen(self, terminal):
        """Painted anew, so that all of it is there."""
        terminal.forget()
        terminal.type(b"\x0c")
        terminal.read_for(0.3)
        moved = re.sub(rb"\x1b\[[0-9;]*[CGHdX]", b" ", terminal.output)
        return re.sub(rb"\x1b(\[[0-9;?]*[a-zA-Z]|\(B)", b"", moved)

    def wait(self, terminal, pattern, limit):
        """Until a painted screen has the pattern; returns its match."""
        end = time.monotonic() + labs.patience(limit)
        while time.monotonic() < end:
            screen = self.screen(terminal)
            match = re.search(pattern, screen)
            if match:
                return match
        self.fail("%r never came: %r" % (pattern, screen[-6000:]))
        return None

    def press_wildly(self, terminal, sentence, more=()):
        """What cats, children and clipboards do: no paste and no key but the sentence confirms.

        Only what leaves the console is left out: q and the prompt.
        """
        chance = random.Random(6)
        keys = [bytes([byte]) for byte in range(32, 127) if byte not in b"q:"]
        keys += [b"\r", b"\t", b"\x7f", b"\x15", b"\x1b[B", b"\x1b[5~", b"X", b"F", b"P", b"U", b"A"] * 4
        pastes = [b"\x1b[200~" + sentence + b"\x1b[201~", b"\x1b[200~" + sentence + b"\r\x1b[201~",
                  sentence, sentence + b"\r", sentence + b"\t\r", b"failover", b"rg2", b"\x1b", *more]
        pressed = 0
        while pressed < WILD_KEYS:
            burst = [chance.choice(keys) for _ in range(chance.choice((1, 3, 100, WILD_KEYS // 200)))]
            terminal.type(b"".join(burst) + chance.choice(pastes))
            terminal.read_for(chance.choice((0.0, 0.01, 0.05)))
            pressed += len(burst) + 1
            self.assertTrue(terminal.is_alive())
        for _ in range(8):
            terminal.read_for(0.3)
            terminal.type(b"\x1b")
        terminal.read_for(0.3)

    def type_sentence(self, terminal, pattern=TYPE):
        """The one that the open form wants; its button is not pressed yet.

        On a busy machine keys may come together, and are no typing then: again.
        """
        self.wait(terminal, READY, 30)
        for _ in range(5):
            self.type(terminal, "\x15" + self.wait(terminal, pattern, 10).group(1).decode())
            if b"TAB, then ENTER" in self.screen(terminal):
                break
        self.type(terminal, "\t")
        self.wait(terminal, rb"ENTER confirms", 10)

    def ask_for(self, terminal, stream, reason):
        """The form of one stream's failover, its sentence typed; the button is not pressed yet."""
        self.type(terminal, ":failover %s\r" % stream)
        if reason is not None:
            self.arm(terminal, reason)
        self.type_sentence(terminal)

    def arm(self, terminal, reason):
        """Through the form that whoever is not armed gets first; an ENTER that came with other keys is none: again."""
        self.wait(terminal, rb"ARM this console", 10)
        self.type(terminal, reason)
        for _ in range(5):
            self.type(terminal, "\r")
            if not re.search(rb"ARM this console.*(ENTER confirms|TAB, then ENTER)", self.screen(terminal), re.S):
                break

    def journal(self):
        """Path and lines of the newest one."""
        path = max(glob.glob(os.path.join(self.state, "farshore", "runs", "*.jsonl")), default=None)
        if path is None:
            return None, []
        with open(path, "rb") as file:
            return path, [json.loads(line) for line in file if line.endswith(b"\n")]

    def wait_for_request(self, terminal, before, count):
        """Until a new run has sent so many."""
        end = time.monotonic() + labs.patience(30)
        while time.monotonic() < end:
            path, lines = self.journal()
            if path != before and sum(line["kind"] == "intent" for line in lines) >= count:
                return
            terminal.read_some(0.002)
        self.fail("no run has sent anything: %r" % self.screen(terminal)[-6000:])

    def split(self):
        """How many steps are done, and how many were sent and never read back, by the newest journal."""
        state = {}
        for line in self.journal()[1]:
            if line["kind"] == "intent":
                state[line["step"]] = "UNSURE"
            elif line["kind"] == "outcome":
                state[line["step"]] = "DONE" if line["outcome"] == "OK" else state.get(line["step"])
        return list(state.values()).count("DONE"), list(state.values()).count("UNSURE")

    def check_outside_a_lab(self):
        """The same servers by a configuration that is no lab's."""
        config = os.path.join(self.state, "farshore.yaml")
        shutil.copy(self.lab.config, config)
        terminal = self.open(config)
        self.type(terminal, "X")
        self.arm(terminal, "INC-6")
        self.wait(terminal, rb"WRITE.*Blocked:.{0,20}Region verdict", 30)
        self.leave(terminal)

    def check_pages(self, terminal):
        """The summary comes first; ^G and ^R show the rest, and ^N changes the plan."""
        self.wait(terminal, rb"This will +move \d streams", 10)
        for key, pattern in (("\x07", rb"PASSED +Region verdict"), ("\x12", rb"Step 1 "), ("\x12", rb"Checks .*\d+ passed"),
                             ("\x0e", rb"\[x\] kept"), ("\x0e", rb"\[ \] not kept")):
            self.type(terminal, key)
            self.wait(terminal, pattern, 10)
        self.wait(terminal, READY, 30)

    def check_refused_without_sentence(self, terminal):
        """Refused while the region lives, offered once it is dead, and sent by no wild key."""
        audit = Audit(self.client())
        self.addCleanup(audit.end)
        lock = self.info("KV_FARSHORE_LOCK")["state"]["last_seq"]
        self.type(terminal, "P")
        self.arm(terminal, "INC-6 the lab burns")
        self.wait(terminal, rb"Blocked:.{0,20}Region verdict", 30)
        self.lab.fault("kill", "rg1")
        self.wait(terminal, READY, 60)
        self.say("refused while the region lives, offered once it is dead")
        self.wait(terminal, rb"NATS-FAILOVER rg1 -> rg2.*DNS is not changed", 10)
        self.check_pages(terminal)
        self.press_wildly(terminal, self.wait(terminal, TYPE, 10).group(1))
        self.assertNotEqual(audit.asked, [])
        self.assertEqual(audit.changes(), [])
        self.assertEqual(self.info("KV_FARSHORE_LOCK")["state"]["last_seq"], lock)
        return audit

    def check_hangup(self, terminal, audit):
        """The terminal is gone in the midst of a run: it goes on to its end."""
        self.ask_for(terminal, "AGENTESE", None)
        self.assertEqual(audit.changes(), [])
        terminal.type(b"\r")
        self.wait_for_request(terminal, None, 1)
        terminal.process.send_signal(signal.SIGHUP)
        self.assertEqual(terminal.wait(60), 0)
        self.assertEqual(self.journal()[1][-1].get("result"), "DONE")
        self.assertNotEqual(audit.changes(), [])

    def check_kill(self):
        """Killed in the midst of one: the next console shows what is true, and goes on."""
        terminal = self.open()
        self.ask_for(terminal, "EVENTS", "INC-6 the next one")
        before = self.journal()[0]
        terminal.type(b"\r")
        self.wait_for_request(terminal, before, 2)
        terminal.process.kill()
        terminal.wait()
        terminal = self.go_on(is_wild=True)
        self.wait(terminal, rb"FAILOVER rg1 -> rg2 +DONE", 60)
        self.assertEqual(self.journal()[1][-1].get("result"), "DONE")
        self.leave(terminal)

    def go_on(self, is_wild=False):
        """A console that starts shows where the last run stopped, as its journal has it; its sentence continues."""
        self.assertNotEqual(self.journal()[1][-1]["kind"], "end")
        terminal = self.open()
        shown = self.wait(terminal, rb"STOPPED +[^ ]+ +(\d+) of \d+ steps done(?:, (\d+) UNSURE)?", 20)
        self.assertEqual((int(shown.group(1)), int(shown.group(2) or 0)), self.split())
        self.type(terminal, "c")
        self.arm(terminal, "INC-6 goes on")
        self.wait(terminal, rb" WRITE .*STOPPED", 20)
        if is_wild:
            self.check_not_continued(terminal)
        self.type_sentence(terminal)
        self.type(terminal, "\r")
        return terminal

    def check_not_continued(self, terminal):
        """No wild key and no paste lets a run that stopped go on, or ends it: armed, and its form at hand."""
        audit = Audit(self.client())
        sentence = self.wait(terminal, TYPE, 10).group(1)
        path, lines = self.journal()
        self.press_wildly(terminal, sentence, [b":run\r", b"c" + sentence + b"\t\r", b"x", b"xxx", b"sss",
                                               b"xgive up " + path[-10:-6].encode() + b"\t\r"])
        self.assertEqual(audit.changes(), [])
        audit.end()
        more = self.journal()[1][len(lines):]
        self.assertEqual([line for line in more if line["kind"] in ("intent", "end")], [])
        self.say("%d keys and pastes over a run that stopped" % WILD_KEYS)
        for _ in range(5):  # on a busy machine ESC and the colon may come as one key
            self.type(terminal, "\x1b:run\r")
            if re.search(rb"STOPPED +[^ ]+ +\d+ of", self.screen(terminal)):
                break
        self.wait(terminal, rb"STOPPED +[^ ]+ +\d+ of", 20)
        self.type(terminal, "c")

    def check_stop_and_leave(self):
        """TERM ends it behind its step; who leaves by q while it goes on does not end it."""
        terminal = self.open()
        self.ask_for(terminal, "X0001", "INC-6 the last one")
        before = self.journal()[0]
        terminal.type(b"\r")
        self.wait_for_request(terminal, before, 1)
        terminal.process.terminate()
        self.assertEqual(terminal.wait(60), 0)
        self.assertEqual(self.split()[1], 0)
        self.leave(self.go_on())
        self.assertEqual(self.journal()[1][-1].get("result"), "DONE")
        self.check_moved("X0001")

    def check_give_up(self):
        """A run that stopped is ended where it is by a sentence of its own; then nobody asks again."""
        path, _ = self.journal()
        with open(path, "rb") as file:
            lines = file.readlines()
        with open(path, "wb") as file:
            file.writelines(lines[:-1])
        client = self.client()  # the servers must not know of its end either
        purged = client.request("$JS.API.STREAM.PURGE.KV_FARSHORE_STATE", {"filter": "$KV.FARSHORE_STATE.run"})
        client.close()
        self.assertEqual(purged.get("purged"), 1, purged)
        self.check_elsewhere(path)
        terminal = self.open()
        self.wait(terminal, rb"FAILOVER rg1 -> rg2 +STOPPED", 20)
        self.type(terminal, "x")
        self.type_sentence(terminal, rb"Type (give up [0-9a-f]{4})")
        self.assertNotEqual(self.journal()[1][-1]["kind"], "end")
        self.type(terminal, "\r")
        self.wait(terminal, rb"was GIVEN UP", 10)
        self.assertEqual(self.journal()[1][-1].get("result"), "STOPPED")
        self.leave(terminal)

    def check_elsewhere(self, path):
        """The same run, made on other servers whose regions have the same names, is not gone on with here."""
        with open(path, "rb") as file:
            ours = file.read()
        chain = b"0" * 64
        with open(path, "wb") as file:
            for line in ours.splitlines():
                body = re.sub(rb'"cluster":"20\d\d', b'"cluster":"1999', line.rsplit(b',"chain":"', 1)[0])
                chain = hashlib.sha256(chain + body).hexdigest().encode()
                file.write(body + b',"chain":"' + chain + b'"}\n')
        done = subprocess.run([PROGRAM, "--config", self.lab.config, "run", "--resume",
                               os.path.basename(path)[:-6], "--reason", "INC-6"], check=False, capture_output=True,
                              env={**os.environ, "XDG_STATE_HOME": self.state}, timeout=60 * labs.SLOWER)
        self.assertIn(b"ran on other servers", done.stdout)
        self.assertEqual(done.returncode, 2)
        with open(path, "wb") as file:
            file.write(ours)

    def check_moved(self, *streams):
        """Their mirrors are streams now, with the origins' subjects."""
        for stream in streams:
            config = self.info(stream + "_MIRROR")["config"]
            self.assertNotIn("mirror", config)
            self.assertEqual(config["subjects"], [stream.lower() + ".>"])

    def test_a_dead_region_is_left_by_sentences_alone(self):
        """All of it in one lab: its start and the region's death are what takes the time."""
        self.check_outside_a_lab()
        terminal = self.open()
        audit = self.check_refused_without_sentence(terminal)
        self.say("%d keys and pastes without the sentence" % WILD_KEYS)
        self.check_hangup(terminal, audit)
        self.say("a run whose terminal is gone")
        self.check_kill()
        self.check_moved("AGENTESE", "EVENTS")
        self.say("a run whose process is killed")
        self.check_stop_and_leave()
        self.say("a run that is stopped, and one that is left")
        self.check_give_up()
        self.say("a run that is given up")


if __name__ == "__main__":
    unittest.main()
