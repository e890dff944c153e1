"""The permissions that `setup users` prints are enough for the verbs, and a login that lacks one is found in time.

Usage: permissions.py FARSHORE
"""
import glob
import json
import re
import signal

from operator_mode import ApiError, retry
from scenario import ACCOUNTS, ROLES, findings, run, state_of
from servers import check

USER_INFO = "$SYS.REQ.USER.INFO"


def deploy(scenario):
    """ORDERS with a consumer and a mirror. Returns the printed publish permissions of operator.app and operator.sys."""
    east, _ = scenario.standard()
    scenario.mirrored("ORDERS")
    east.must("$JS.API.CONSUMER.DURABLE.CREATE.ORDERS.worker",
              {"stream_name": "ORDERS", "config": {"durable_name": "worker", "ack_policy": "explicit"}})
    advice = scenario.farshore("setup", "users").stdout
    lists = dict(re.findall(r'user: "farshore-operator-(\w+)".*?publish: { allow: \[(.*?)\]', advice, re.DOTALL))
    return ([json.loads(line) for line in lists[user].split()] for user in ("app", "sys"))


def add_users(scenario, app, system):
    """Both map a user to the subjects that it may publish to. Every such user has the password `app`."""
    def entries(users):
        return "".join(f"{{user: {name}, password: app, permissions: {{publish: {{allow: {json.dumps(allow)}}}}}}}, "
                       for name, allow in users.items())
    accounts = ACCOUNTS.replace("{user: app,", entries(app) + "{user: app,").replace("{user: view,", entries(system) + "{user: view,")
    for key in scenario.ports:
        with open(f"{scenario.dir}/{key}.conf", "r+", encoding="utf-8") as file:
            config = file.read().replace(ACCOUNTS, accounts)
            file.seek(0)
            file.write(config)
        scenario.servers.running[key].send_signal(signal.SIGHUP)
        retry("the reload", lambda key=key: "Reloaded server configuration" in read(f"{scenario.dir}/{key}.log"))


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def use(scenario, app, system):
    """Each is one user, or a user for each region."""
    scenario.configure()
    config = json.loads(read(scenario.config))
    for i, region in enumerate(config["regions"]):
        region["nats"]["operator"] = {key: {"user": users if isinstance(users, str) else users[i], "password_env": "PASSWORD_APP"}
                                      for key, users in (("app", app), ("sys", system))}
    with open(scenario.config, "w", encoding="utf-8") as file:
        json.dump(config, file)


def without(subjects, *removed):
    assert set(removed) <= set(subjects), removed
    return [subject for subject in subjects if subject not in removed]


def reports_permissions(scenario):
    return "-2.9." not in scenario.servers.path


def check_notices_each_missing_subject(scenario):
    if not reports_permissions(scenario):
        print("servers before 2.10 do not report permissions")
        return
    app, system = deploy(scenario)
    retry("the regions' lock streams", lambda: scenario.farshore("setup", "--yes").returncode == 0)
    # Only the drills, repair and retire need the first four. Without the others, a reconcile uses files.
    never_urgent = r"canary|rehearsal|MSG\.DELETE|SERVER\.REMOVE|farshore\.gate\.|_REFUSED"
    app, system = ([subject for subject in subjects if not re.search(never_urgent, subject)] for subjects in (app, system))
    one_stream = [subject.replace(".*", "." + stream, 1) if re.match(r"\$JS\.(API\.(STREAM|CONSUMER)|SNAPSHOT)", subject) else subject
                  for subject in app for stream in ("ORDERS", "ORDERS_MIRROR", "FARSHORE_TAIL_ORDERS", "KV_FARSHORE_LOCK",
                                                    "KV_FARSHORE_STATE", "FARSHORE_JOURNAL", "FARSHORE_TRIAL_ORDERS", "$MQTT_msgs",
                                                    "$MQTT_out")]
    add_users(scenario, {"all": app, "one": sorted(set(one_stream)), **{f"a{i}": without(app, one) for i, one in enumerate(app)}},
              {"sall": system, **{f"s{i}": without(system, one) for i, one in enumerate(system)}})
    use(scenario, ("all", "one", "all"), "sall")
    logins = scenario.checks()["logins"]
    check("the printed permissions pass, also when they are limited to the streams that exist", logins["result"] == "GO", logins)

    for first in range(0, len(app), len(ROLES)):
        numbers = range(first, first + len(ROLES))
        use(scenario, [f"a{i}" if i < len(app) else "all" for i in numbers], [f"s{i}" if i < len(system) else "sall" for i in numbers])
        items = {item["name"]: item for item in scenario.checks()["logins"]["items"]}
        for i, region in zip(numbers, ROLES, strict=True):
            for kind, subjects in (("app", app), ("sys", system)):
                if i < len(subjects):
                    item = items[f"{region}/operator.{kind}"]
                    check(f"operator.{kind} without {subjects[i]} is noticed",
                          item["result"] in ("WARN", "STOP") and re.split(r"[*>]", subjects[i])[0] in json.dumps(item), item)


def run_verb(scenario, verb, *words):
    def attempt():
        plan = scenario.json("plan", verb, *words)
        if plan["exit_code"] > 1:
            raise ApiError(plan["lack"] or [guard for guard in plan["guards"] if guard["state"] == "STOP"])
        return plan
    plan = retry("a plan for " + verb, attempt, 60)
    check(f"G38 accepts {verb}", state_of(plan, "G38") == "GO", findings(plan, "G38"))
    result = scenario.execute(plan, *words, waive=["G4", "G13", "G33:*"])
    check(f"{verb} {' '.join(words)} ends DONE", result.returncode == 0, result.stdout)


def verbs_run_with_the_printed_permissions(scenario):
    """setup_command.py covers a failover that keeps names, and the failback that reconciles."""
    app, system = deploy(scenario)
    add_users(scenario, {"all": app}, {"sall": system})
    use(scenario, "all", "sall")
    scenario.move_meta_leader("east")
    run_verb(scenario, "leader")
    run_verb(scenario, "switchover", "--recipe", "restore")
    run_verb(scenario, "switchover")
    scenario.move_meta_leader("west")
    scenario.observe()
    scenario.kill("east")
    scenario.plan_once_dead()
    run_verb(scenario, "failover", "--recipe", "sources")
    violations = [line for log in glob.glob(scenario.dir + "/*-n1.log") for line in read(log).splitlines() if "Violation" in line]
    check("no server logged a permissions violation", not violations, violations)


def narrow_logins_change_nothing(scenario):
    app, system = deploy(scenario)
    lacking = {"consumer": "$JS.API.CONSUMER.DURABLE.CREATE.*.*", "chunks": "$JS.SNAPSHOT.RESTORE.*.*",
               "restore": "$JS.API.STREAM.RESTORE.*"}
    add_users(scenario, {**{name: without(app, subject) for name, subject in lacking.items()},
                         **{name + "_hidden": without(app, subject, USER_INFO) for name, subject in lacking.items()},
                         "snapshot_hidden": without(app, "$JS.API.STREAM.SNAPSHOT.*", USER_INFO),
                         "all_hidden": without(app, USER_INFO)}, {"sall": system})
    west = scenario.client("west")
    scenario.move_meta_leader("west")
    scenario.observe()
    scenario.kill("east")

    def fail_over(user):
        use(scenario, user, "sall")
        plan = scenario.plan_once_dead("--recipe", "restore")
        return plan, scenario.execute(plan, "--recipe", "restore", waive=["G4", "G13", "G33:*"])

    def is_untouched():
        owners = west.must("$JS.API.STREAM.NAMES", {"subject": "orders.a"})["streams"]
        return owners == ["ORDERS"] and "mirror" in west.info("ORDERS_MIRROR")["config"]

    for name, subject in lacking.items():
        for user in (name, name + "_hidden") if reports_permissions(scenario) else (name,):
            plan, result = fail_over(user)
            is_known = user == name and reports_permissions(scenario)
            check(f"{user}: G38 stops the plan if the permissions are reported", state_of(plan, "G38") == ("STOP" if is_known else "GO"),
                  findings(plan, "G38"))
            check(f"{user}: the run is refused, names the subject and changes nothing", result.returncode == 3 and
                  "may not publish to " + subject.split("*")[0] + "ORDERS_MIRROR" in result.stdout and is_untouched(), result.stdout)

    _, result = fail_over("snapshot_hidden")
    check("a denied request ends its step with that cause", result.returncode != 0 and "no response" not in result.stdout and
          "permission denied: operator.app in west may not publish to $JS.API.STREAM.SNAPSHOT." in result.stdout, result.stdout)
    _, result = fail_over("all_hidden")
    check("a login that only hides its permissions fails over", result.returncode == 0, result.stdout)


# A switchover moves farshore's own streams, which 2.9 can stall for minutes (SERVERS.md) whatever the permissions are.
run(check_notices_each_missing_subject, narrow_logins_change_nothing, since_2_10=(verbs_run_with_the_printed_permissions,))
