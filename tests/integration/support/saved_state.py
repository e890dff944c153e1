"""What the observer has saved, compared with what the servers have. Testbed.wait_until_saved() is built on it."""
import base64
import contextlib
import json
from dataclasses import dataclass

from checks import ApiError

BUCKET = "KV_FARSHORE_STATE"
COPY = "FARSHORE_STATE_COPY_"
KEYS = ("servers", "streams", "consumers")
OPTIONAL_KEYS = ("applications", "kubernetes", "positions")
NO_MESSAGE = 10037


@dataclass(frozen=True)
class Stream:
    region: str
    account: str  # its key in operator mode
    name: str


@dataclass
class Inventory:
    """The streams and durable consumers of the servers that respond."""
    configs: dict  # of each Stream
    consumers: set  # of (Stream, name)
    servers: dict  # the names of those that respond, by region

    def origins(self):
        """The streams that have a mirror in their own account, and are no mirrors."""
        mirrored = set()
        for stream, config in self.configs.items():
            source = config.get("mirror") or {}
            if source and (source.get("external") or {}).get("api", "$JS.").startswith("$JS."):
                mirrored.add((stream.account, source["name"]))
        return {stream for stream, config in self.configs.items() if (stream.account, stream.name) in mirrored and not config.get("mirror")}

    def stores(self):
        """The bucket (across domains, one for each region), and its copies in the other regions."""
        buckets = [stream for stream in self.configs if stream.name == BUCKET]
        homes = {stream.region for stream in buckets}
        return buckets + [stream for stream in self.configs if stream.name.startswith(COPY) and stream.region not in homes]

    def shared_with(self, other):
        """Without what was created or deleted between the two."""
        return Inventory({stream: config for stream, config in self.configs.items() if stream in other.configs},
                         self.consumers & other.consumers, self.servers)


def take_inventory(site, servers):
    """servers maps regions to names."""
    found = Inventory({}, set(), {})
    for region, names in servers.items():
        for name in names:
            with contextlib.suppress(OSError):  # it is down or frozen
                accounts = site.monitor(name, "jsz?accounts=true&streams=true&consumers=true&config=true").get("account_details")
                found.servers.setdefault(region, []).append(name)
                for account in accounts or ():
                    for row in filter(is_plain, account.get("stream_detail") or ()):
                        stream = Stream(region, account["id"], row["name"])
                        found.configs[stream] = with_copied_queue(row["config"])
                        found.consumers |= {(stream, one["name"]) for one in row.get("consumer_detail") or () if is_durable(one)}
    return found


def with_copied_queue(config):
    """The copy of a queue counts as its mirror."""
    is_copy = (config.get("subjects") or [""])[0].startswith("_COPY.")
    return {**config, "mirror": {"name": config["metadata"]["farshore.copy_of"]}} if is_copy else config


def is_plain(row):
    """farshore replaces the control characters of a name, and refuses to act on it."""
    return row["name"].isprintable()


def is_durable(consumer):
    """Those of mirrors and sources do not count."""
    return is_plain(consumer) and consumer.get("config", {}).get("durable_name") and not consumer["config"].get("sourcing")


def read_value(client, store, key):
    """By subject: a sequence may be gone by the time it is read, since a newer value replaces it."""
    reply = client.request("$JS.API.STREAM.MSG.GET." + store, {"last_by_subj": "$KV.FARSHORE_STATE." + key})
    if not reply or reply.get("error", {}).get("err_code", NO_MESSAGE) != NO_MESSAGE:
        raise ApiError(f"cannot read {key} from {store}: {reply}")
    return [json.loads(line) for line in base64.b64decode(reply.get("message", {}).get("data", "")).splitlines()]


def read_key(client, store, key):
    """The header, and the events of all parts. Empty if the key is missing."""
    lines = read_value(client, store, key)
    for part in range(2, lines[0]["parts"] + 1 if lines else 0):
        more = read_value(client, store, f"{key}.{part}")
        if not more or more[0]["at_ns"] != lines[0]["at_ns"]:
            raise ApiError(f"{store} has parts of {key} from different rounds")
        lines += more[1:]
    return lines


def read_state(client, store, since_ns):
    """The lines of each key. Raises ApiError unless all were written after since_ns."""
    state = {}
    for key in KEYS + OPTIONAL_KEYS:
        lines = read_key(client, store, key)
        if key in OPTIONAL_KEYS and (not lines or lines[0]["started_ns"] != state["servers"][0]["started_ns"]):
            continue  # this observer does not write it
        if not lines or lines[0]["at_ns"] <= since_ns:
            raise ApiError(f"{store} has no new value of {key}")
        state[key] = lines
    return state


def stream_of(line):
    return Stream(line.get("cluster"), line.get("account_key") or line["account"], line["stream"])


def is_newer(line, age, since_ns):
    return line.get(age, 0) >= 0 and line["at_ns"] - line.get(age, 0) > since_ns


def find_gaps(state, inventory, since_ns):
    """Yields what a failover's plan reads, and the observer has not sampled after since_ns."""
    streams = {stream_of(line): line for line in state["streams"] if line["type"] == "past_stream"}
    consumers = {(stream_of(line), line["consumer"]): line for line in state["consumers"][1:]}
    origins = inventory.origins()
    for stream, config in inventory.configs.items():
        line = streams.get(stream, {})
        if config.get("mirror") or not (line or stream in origins):
            continue
        if not line or not is_newer(line, "age_ns", since_ns):
            yield f"the counts of {stream}"
        elif stream in origins and not (line.get("raw") and is_newer(line, "config_age_ns", since_ns)):
            yield f"the config of {stream}"
        elif stream in origins and (line.get("samples") or "").partition("|")[0].count("@") < 2:
            yield f"the write rate of {stream}, which takes two samples"
    for stream, name in inventory.consumers:
        line = consumers.get((stream, name))
        is_wanted = streams.get(stream, {}).get("raw") and not inventory.configs[stream].get("mirror")
        if is_wanted and not (line and is_newer(line, "age_ns", since_ns)):
            yield f"the position of {name} on {stream}"
