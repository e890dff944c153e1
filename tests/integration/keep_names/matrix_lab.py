"""Builds the cases of matrix_generate.py on real servers, and reads, writes to and drains them."""
import collections
import concurrent.futures
import json
import queue
import sys
import time

from checks import ApiError, retry
from deployment import ACCOUNT, Deployment
from matrix_client import Connection
from matrix_compare import State, read_state
from matrix_traits import SUPER_CLUSTER
from operator_mode import ACCOUNT_LIMITS, JETSTREAM_LIMITS

WORKERS = 12
WRONG_LAST_SEQUENCE, STORE_FAILED = 10071, 10077
SAMPLING_SECONDS = 22  # two of the observer's samples of consumers


class Lab(Deployment):
    """Besides the cases and the traits it has one plain stream, which Deployment needs."""

    topology, store_bytes = SUPER_CLUSTER, 2 << 30
    claims = None  # what the traits add to each account's JWT

    def __init__(self, farshore, servers, traits):
        self.traits = traits
        self.refusals = []  # generated requests that the servers did not accept
        super().__init__(farshore, servers=servers, origins={"PLAIN": {"subjects": ["plain.>"], "num_replicas": 1}})

    # ---- for the traits ----

    def add_account(self, name, has_jetstream=True):
        """farshore gets logins in those with JetStream."""
        if name not in self.accounts:
            self.accounts[name] = self.operator.account(name, has_jetstream)
            self.app_accounts += [self.accounts[name]] * has_jetstream
        return self.accounts[name]

    def limit(self, name, **limits):
        self.add_account(name)
        self.claims[name]["limits"] = {**ACCOUNT_LIMITS, **JETSTREAM_LIMITS, **limits}

    def share(self, name, kind, subject, local_subject=None):
        """The first account exports a "service" or a "stream", and this one imports it."""
        self.add_account(name)
        entry = {"subject": subject, "type": kind}
        self.claims[ACCOUNT].setdefault("exports", []).append(entry)
        self.claims[name].setdefault("imports", []).append(
            {**entry, "account": self.accounts[ACCOUNT].key, **({"local_subject": local_subject} if local_subject else {})})

    def server_config(self, region, name):
        if self.claims is None:
            self.claims = collections.defaultdict(dict)
            for trait in self.traits:
                trait.add_accounts(self)
            for account, claims in self.claims.items():
                self.accounts[account].jwt = self.accounts[account].sign(**claims)
        return super().server_config(region, name) + "".join(trait.server_config(region, name) for trait in self.traits)

    def server_program(self, name):
        return next(filter(None, (trait.server_program(self, name) for trait in self.traits)), None) or super().server_program(name)

    def connect(self, region, account=ACCOUNT):
        return Connection(self.client(account, region, headers=True, no_responders=True))

    def wait_for_copy(self, stream):
        last = self.info(stream, "east")["state"]["last_seq"]
        retry(f"the mirror of {stream}", lambda: self.info(stream + self.suffix)["state"]["last_seq"] >= last, 10)

    # ---- for the cases ----

    def adapt_settings(self, settings):
        """The observer leaves the replaced objects of archives alone, so the failover has to prune them."""
        return {**settings, "copies": {"archives": [f"{ACCOUNT}/OBJ_*"]}}

    def each(self, region, action, cases):
        """Maps each case's name to action(connection, case). Several cases run at a time."""
        idle = queue.SimpleQueue()

        def run(case):
            try:
                connection = idle.get_nowait()
            except queue.Empty:
                connection = self.connect(region)
            try:
                return case.name, action(connection, case)
            finally:
                idle.put(connection)

        with concurrent.futures.ThreadPoolExecutor(WORKERS) as pool:
            results = dict(pool.map(run, cases))
        while not idle.empty():
            idle.get().close()
        return results

    # ---- building ----

    def build(self, cases):
        early, late = ([case for case in cases if case.has_early_mirror == is_early] for is_early in (True, False))
        self.create(early)
        for trait in self.traits:
            trait.build(self)
        self.add_mirrors(early)
        self.create(late)
        self.wait_for_mirrors(early)
        self.each("east", lambda connection, case: self.play(connection, case, case.writes), cases)
        self.wait_for_mirrors(early)
        self.leave_arbiter()
        self.each("east", self.change, cases)
        self.read(cases, "east")  # until what expires is gone, so that a late mirror never sees it
        self.each("east", self.use_consumers, cases)
        for trait in self.traits:
            trait.use(self)
        changed = time.monotonic()
        self.add_mirrors(late)
        self.wait_for_mirrors(cases)
        time.sleep(max(changed + SAMPLING_SECONDS - time.monotonic(), 0))

    def leave_arbiter(self):
        """The meta leader refuses to raise a stream's max_bytes beyond its own store, and the arbiter has none."""
        if self.wait_for_meta_leader() in self.regions["arbiter"]:
            self.move_meta_leader("east")

    def attempt(self, connection, subject, body):
        try:
            return connection.api(subject, body)
        except ApiError as error:
            self.refusals.append(f"{subject} {json.dumps(body)}: {error}")
            return None

    def create(self, cases):
        def create_one(connection, case):
            if not self.attempt(connection, "STREAM.CREATE." + case.name, case.config):
                sys.exit("the servers refused " + self.refusals[-1])
            for consumer in case.consumers:
                if consumer.is_early:
                    self.put_consumer(connection, case, consumer.name, consumer.config)

        for is_feed in (True, False):
            self.each("east", create_one, [case for case in cases if (case.kind == "feed") == is_feed])

    def put_consumer(self, connection, case, name, config):
        return self.attempt(connection, f"CONSUMER.CREATE.{case.name}.{name}", {"stream_name": case.name, "config": config})

    def add_mirrors(self, cases):
        def by_hand(connection, case):
            origin = connection.api("STREAM.INFO." + case.name)["config"]
            if case.mirror == "plain" or origin["retention"] != "limits":
                shared = {field: origin[field] for field in ("max_msgs_per_subject", "allow_rollup_hdrs") if case.kind in ("kv", "object")}
                connection.api(f"STREAM.CREATE.{case.name}_MIRROR",
                               {"name": case.name + "_MIRROR", "mirror": {"name": case.name}, "placement": {"cluster": "west"},
                                "num_replicas": origin["num_replicas"], **shared})

        def set_up():
            done = self.farshore("setup", "--mirrors", "--tail-mirrors", "--tail-mirror-size", "1MiB", "--yes")
            if done.returncode != 0:
                raise ApiError(done.stdout[-2000:] + done.stderr)
            return True

        self.each("east", by_hand, cases)
        retry("setup", set_up, 60)

    def wait_for_mirrors(self, cases, seconds=8):
        """Some mirrors never catch up. That is for `check` to report."""
        def is_current(connection, case):
            state, mirror = (connection.api("STREAM.INFO." + name) for name in (case.name, case.name + "_MIRROR"))
            if "error" in mirror.get("mirror", {}):
                return True
            return mirror.get("mirror", {}).get("active", -1) >= 0 and (
                state["state"]["messages"] == 0 or mirror["state"]["last_seq"] >= state["state"]["last_seq"])

        until = time.monotonic() + seconds
        while cases and time.monotonic() < until:
            current = self.each("east", is_current, cases)
            cases = [case for case in cases if not current[case.name]]
            time.sleep(.3)

    def play(self, connection, case, steps):
        for verb, *arguments in steps:
            if verb == "publish":
                subject, headers, payload = arguments
                if case.config.get("no_ack"):
                    connection.publish(subject, payload, headers)
                    time.sleep(.05)  # nothing tells when a message is stored, or that it was dropped
                    continue
                ack = connection.request(subject, payload, headers, seconds=15)
                if not ack or ("error" in ack and not (case.history == "full-discard-new" and ack["error"]["err_code"] == STORE_FAILED)):
                    self.refusals.append(f"{case.name}: a message on {subject} with {headers}: {ack}")
                continue
            body = dict(arguments[0])
            if "offset" in body:
                body["seq"] = case.config.get("first_seq", 1) + body.pop("offset")
            if verb == "PURGE" or "retention" not in case.config:
                self.attempt(connection, f"STREAM.{verb}.{case.name}", body)
            else:  # the stream may not have retained the message
                connection.request(f"$JS.API.STREAM.{verb}.{case.name}", json.dumps(body))

    def update(self, connection, case, changes):
        config = connection.api("STREAM.INFO." + case.name)["config"] | changes
        self.attempt(connection, "STREAM.UPDATE." + case.name, {field: value for field, value in config.items() if value is not None})

    def change(self, connection, case):
        self.play(connection, case, case.removals)
        if "retention" in case.update:  # without consumers, the update would empty the stream
            self.add_late_consumers(connection, case)
        if case.update:
            self.update(connection, case, case.update)

    def add_late_consumers(self, connection, case):
        for consumer in case.consumers:
            if not consumer.is_early:
                self.put_consumer(connection, case, consumer.name, consumer.config)

    def use_consumers(self, connection, case):
        if "retention" not in case.update:
            self.add_late_consumers(connection, case)
        for consumer in case.consumers:
            path = f"{case.name}.{consumer.name}"
            if not (info := self.attempt(connection, "CONSUMER.INFO." + path, None)):
                continue
            if consumer.acked:
                connection.consume(info, min(consumer.acked + consumer.unacked, info["num_pending"]), consumer.acked)
            update = dict(consumer.update)
            pause = update.pop("pause_until", None)
            if update:
                self.put_consumer(connection, case, consumer.name, info["config"] | update)
            if pause:
                self.attempt(connection, "CONSUMER.PAUSE." + path, {"pause_until": pause})
        if case.is_sealed:
            self.update(connection, case, {"sealed": True})

    # ---- observing ----

    def read(self, cases, region, suffix="", seconds=20, may_be_offline=()):
        """Maps each name to its State, or to why there is none. Waits until two readings are equal and nothing is about to expire."""
        def read_one(connection, case):
            try:
                return read_state(connection, case.name + suffix, [consumer.name for consumer in case.consumers], 3)
            except ApiError as error:
                return error.args[0]["description"]

        def is_settled(name, old, new):
            if not isinstance(new, State):
                return name in may_be_offline or old == new == "stream not found"
            return old == new and not new.is_expiring() and all(position.config for position in new.consumers.values())

        states = self.each(region, read_one, cases)
        until = time.monotonic() + seconds
        while cases and time.monotonic() < until:
            time.sleep(1.2)
            again = self.each(region, read_one, cases)
            cases = [case for case in cases if not is_settled(case.name, states[case.name], again[case.name])]
            states |= again
        return states

    def copies(self, cases):
        """Maps each name to {"mirror": where, "tail-mirror": where, "copy": where}, for those that exist and copy the stream."""
        def find(connection, case):
            found = {}
            for kind, name in (("mirror", case.name + "_MIRROR"), ("tail-mirror", "FARSHORE_TAIL_" + case.name),
                               ("copy", case.name + "_COPY")):
                try:
                    info = connection.api("STREAM.INFO." + name, seconds=10)
                except ApiError:
                    continue
                if kind == "copy":
                    found[kind] = info["cluster"]["name"]
                elif case.name in [source["name"] for source in info["config"].get("sources") or [info["config"].get("mirror")] if source]:
                    limit = f" with max_bytes {info['config']['max_bytes']}" if kind == "mirror" else ""
                    found[kind] = info["cluster"]["name"] + limit
            return found
        return self.each("west", find, cases)

    @staticmethod
    def write(connection, case, state, stream, token, is_stored):
        """Returns why the stream did not take a message, or None. Unless is_stored, the message expects a wrong last sequence."""
        headers = {"Nats-Incr": "+1"} if state.config.get("allow_msg_counter") else {}
        subject, payload = f"{case.prefix}.{token}", "" if headers else token
        if state.config.get("no_ack"):
            last_seq = connection.api("STREAM.INFO." + stream)["state"]["last_seq"]
            connection.publish(subject, payload, headers)
            for _ in range(25):
                if connection.api("STREAM.INFO." + stream)["state"]["last_seq"] > last_seq:
                    return None
                time.sleep(.2)
            return "a message without an ack was not stored"
        if not is_stored:
            headers["Nats-Expected-Last-Sequence"] = str(2**62)
        for _ in range(3):
            if ack := connection.request(subject, payload, headers):
                break
            time.sleep(1)
        code = ack.get("error", {}).get("err_code") if ack else None
        is_taken = ack and ack.get("stream") == stream and code == (None if is_stored else WRONG_LAST_SEQUENCE)
        return None if is_taken else f"a message on {subject} got {ack or 'no response'}"

    @staticmethod
    def drain(connection, case, before, state):
        """Maps the name of each consumer that can deliver everything at once to the sequences that it does deliver."""
        delivered = {}
        for name, position in state.consumers.items():
            if not position.config or position.config["replay_policy"] == "original" or position.config["ack_policy"] == "flow_control":
                continue
            if "pause_until" in position.config:
                connection.api(f"CONSUMER.PAUSE.{case.name}.{name}")
            # The response comes before the consumer has resumed, and a push consumer does not notice a subscriber that came earlier.
            until = time.monotonic() + 10
            while (info := connection.api(f"CONSUMER.INFO.{case.name}.{name}")).get("paused") and time.monotonic() < until:
                time.sleep(.1)
            if info["num_ack_pending"] == 0:
                earlier = before.consumers.get(name, position)
                count = max(info["num_pending"], len(position.waiting), len(earlier.waiting) if earlier.config else 0)
                delivered[name] = connection.consume(info, count, count)
        return delivered
