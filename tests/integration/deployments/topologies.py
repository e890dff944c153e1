"""Regions that no gateways join: healthy reads as healthy, a killed region reads as DOWN, and nothing is failed over."""
import glob
import json
import os
import signal

from checks import expect, retry
from servers import free_ports, server_version, urls
from testbed import run

PAIR = {"east": "primary", "west": "standby"}


def leaf_nodes(scenario, size, shares_system):
    """east is the hub of west. Each has its own JetStream domain, and with size 1 no cluster block. Both have the same server names."""
    hubs = free_ports(size)
    for region in PAIR:
        routes = free_ports(size)
        for i in range(size):
            cluster = f'cluster {{name: {region}, listen: "127.0.0.1:{routes[i]}", routes: {urls(routes)}}}\n' if size > 1 else ""
            remotes = ", ".join(f'{{url: "nats://{user}:{user}@127.0.0.1:{hubs[0]}", account: {account}}}'
                                for user, account in [("app", "APP"), ("sys", "SYS")][:1 + shares_system])
            leaf = f'listen: "127.0.0.1:{hubs[i]}"' if region == "east" else f"remotes: [{remotes}]"
            scenario.server(region, f"{cluster}leafnodes {{{leaf}}}", f"nats-{i}", f"domain: {region}-js")
    east, west = scenario.client("app", "east"), scenario.client("app", "west")
    scenario.configure(PAIR)
    scenario.add_buckets(west)
    east.add("ORDERS", subjects=["orders.>"])
    east.publish("orders.a", 20)
    west.add("ORDERS", mirror={"name": "ORDERS", "external": {"api": "$JS.east-js.API"}})
    west.wait_for_sequence("ORDERS", 20)


def one_cluster(scenario, regions, tagged):
    routes = free_ports(len(regions))
    for region, route in zip(regions, routes, strict=True):
        tags = f'server_tags: ["region:{region}"]' if tagged else ""
        scenario.server(region, f'cluster {{name: main, listen: "127.0.0.1:{route}", routes: {urls(routes)}}}\n{tags}')
    client = scenario.client("app", regions[0])
    client.add("ORDERS", subjects=["orders.>"], num_replicas=3)
    client.publish("orders.a", 20)
    return client


def status_once(scenario, what, holds, *words):
    def attempt():
        status = scenario.json("status", *words)
        return status if holds(status) else None
    return retry(what, attempt)


def verdicts(status):
    return {region["name"]: region["verdict"] for region in status["regions"]}


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def check_healthy(scenario, kind):
    status = status_once(scenario, "a healthy deployment", lambda status: status["exit_code"] == 0, "--for", "5s")
    expect(f"status names the topology {kind}", status["topology"]["kind"] == kind, status["topology"])
    expect("every region is OK", set(verdicts(status).values()) == {"OK"}, status["regions"])
    wanted = "UNKNOWN" if kind == "leaf_nodes" and server_version() < (2, 10) else "UP"  # 2.9 names no remote server
    expect(f"every link is {wanted}", all(link["state"] == wanted for link in status["links"]), status["links"])
    expect("nothing is advised", status["next"]["step"] == "nothing", status["next"])
    return status


def check_refused(scenario, cause):
    for verb in ("failover", "switchover", "promote"):
        plan = scenario.json("plan", verb)
        expect(f"{verb} is refused with its cause", plan["exit_code"] == 3 and cause in plan["lack"], plan["lack"])
    return plan["lack"]


def check_killed(scenario, region):
    """Kills a region under a recording console. Returns the status of a process that starts afterwards."""
    console = scenario.spawn("--plain")
    retry("the console's first state", lambda: "state " in read(console.log))
    healthy = read(console.log)
    alarms = ("DOWN", "SUSPECT", "no longer a mirror")
    expect("the console calls nothing DOWN or moved", not any(word in healthy for word in alarms), healthy)
    scenario.kill(region)
    retry("the console's verdict", lambda: f"region {region} SUSPECT -> DOWN" in read(console.log))
    console.send_signal(signal.SIGTERM)
    console.wait()
    others = [name for name in scenario.regions if name != region]
    expect("no living region was called DOWN", not any(f"region {name} SUSPECT" in read(console.log) for name in others), read(console.log))
    recording, = glob.glob(os.path.join(scenario.env["XDG_STATE_HOME"], "**", "*.frec"), recursive=True)
    verified = scenario.farshore("verify", recording)
    expect("the recording folds to the state that it stored", verified.returncode == 0, verified.stdout)
    replayed = scenario.farshore("replay", "--plain", recording)
    expect("the replay shows the verdict", f"region {region} SUSPECT -> DOWN" in replayed.stdout, replayed.stdout)
    status = status_once(scenario, "the verdict DOWN", lambda status: verdicts(status)[region] == "DOWN", "--for", "9s")
    expect("the others stay OK", all(verdicts(status)[name] == "OK" for name in others), status["regions"])
    expect("the advice is to restore it", status["next"]["text"].startswith(f"restore {region}"), status["next"])
    return status


def check_leaf_nodes(scenario):
    status = check_healthy(scenario, "leaf_nodes")
    mirror, = status["mirrors"]
    expect("the mirror of the same name has its true lag", (mirror["state"], mirror["lag_msgs"]) == ("CAUGHT UP", 0), mirror)
    expect("each domain is listed", [one["name"] for one in status["topology"]["domains"]] == ["east-js", "west-js"], status["topology"])
    expect("every server is listed", len(status["servers"]) == len(scenario.ports), status["servers"])
    cause = check_refused(scenario, "leaf nodes")
    checks = scenario.checks()
    regions = checks["regions"]
    coverage = checks["coverage"]
    expect("check lists the primary's stream", [one["name"] for one in coverage["items"]] == ["APP/ORDERS"], coverage)
    if len(scenario.regions["east"]) > 1:  # the inventory scan finds servers by their cluster
        expect("check has scanned both regions", coverage["evidence"].startswith("1 stream in east"), coverage)
    expect("no login is taken to have the leaf connection's permissions", "may not publish" not in str(checks["logins"]), checks["logins"])
    expect("check gives the same cause", regions["result"] == "STOP" and cause in regions["evidence"], regions)
    return check_killed(scenario, "east")


def leaf_clusters_without_a_shared_system_account(scenario):
    leaf_nodes(scenario, 2, shares_system=False)
    status = check_leaf_nodes(scenario)
    expect("the standby's meta group keeps its quorum", status["topology"]["domains"][1]["has_quorum"] is True, status["topology"])


def single_servers_with_the_same_name(scenario):
    leaf_nodes(scenario, 1, shares_system=True)
    check_leaf_nodes(scenario)


def single_cluster(scenario):
    one_cluster(scenario, ["main"] * 3, tagged=False)
    scenario.configure({"main": "primary"})
    status = check_healthy(scenario, "single_cluster")
    expect("status says that there is no standby", "no standby" in status["topology"]["region_loss"], status["topology"])
    check_refused(scenario, "no standby")
    check_killed(scenario, "main")


def configure_tags(scenario):
    scenario.configure()
    config = json.loads(read(scenario.config))
    for region in config["regions"]:
        region["tag"] = "region:" + region["name"]
    with open(scenario.config, "w", encoding="utf-8") as file:
        json.dump(config, file)


def stretch_cluster(scenario):
    client = one_cluster(scenario, ["east", "west", "arbiter"], tagged=True)
    configure_tags(scenario)
    status = check_healthy(scenario, "stretch_cluster")
    expect("each server is in its region", all(one["name"].startswith(one["region"]) for one in status["servers"]), status["servers"])
    expect("the meta group survives any region", all(status["meta"]["survives_loss_of"].values()), status["meta"])
    expect("check passes", scenario.json("check")["exit_code"] == 0, scenario.farshore("check").stdout)
    client.add("SOLO", subjects=["solo"], placement={"tags": ["region:west"]})
    status = scenario.json("status", "--for", "5s")
    survival = {one["stream"]: one["survives_loss_of"] for one in status["topology"]["stream_quorums"]}
    expect("a stream with one replica depends on its region",
           survival == {"ORDERS": {"east": True, "west": True, "arbiter": True}, "SOLO": {"east": True, "west": False, "arbiter": True}}
           and status["summary"] == "stream SOLO would stop without west", survival, status["summary"])
    check_refused(scenario, "stretch cluster")
    status = check_killed(scenario, "east")
    orders, = (one for one in status["topology"]["stream_quorums"] if one["stream"] == "ORDERS")
    expect("the replicated stream has a quorum, and now needs both other regions",
           orders["has_quorum"] is True and orders["survives_loss_of"] == {"east": True, "west": False, "arbiter": False}, orders)
    scenario.client("app", "west").publish("orders.a", 1)


if __name__ == "__main__":
    run(leaf_clusters_without_a_shared_system_account, single_servers_with_the_same_name, single_cluster, stretch_cluster)
