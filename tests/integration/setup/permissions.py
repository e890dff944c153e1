"""The permissions that `setup users` prints are enough for the verbs, and a login that lacks one is found in time.

Usage: permissions.py FARSHORE
"""
import glob
import json
import re
import signal

from checks import expect, retry
from guards import AFTER_LOSS, Retries, findings, state_of
from testbed import ACCOUNTS, ROLES, run

USER_INFO = "$SYS.REQ.USER.INFO"


def deploy(scenario):
    """ORDERS with a consumer and a mirror. Returns the printed publish permissions of operator.app and operator.sys.

    The stream's subject replaces `>`, as the security page allows.
    """
    east, _ = scenario.standard()
    scenario.mirrored("ORDERS")
    east.must("$JS.API.CONSUMER.DURABLE.CREATE.ORDERS.worker",
              {"stream_name": "ORDERS", "config": {"durable_name": "worker", "ack_policy": "explicit"}})
    advice = scenario.farshore("setup", "users").stdout.replace('">"', '"orders.>"')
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
        scenario.running[key].send_signal(signal.SIGHUP)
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


def check_notices_each_missing_subject(scenario):
    app, system = deploy(scenario)
    done = scenario.farshore("setup", "--yes")
    expect("setup creates the regions' lock streams", done.returncode == 0, done.stdout)
    # Only the drills and retire need the first three. Without the next two, a reconcile uses files.
    # Without a trace, a run reads the stream's config. Without the last, the plan of relieve says that it leaves the consumers.
    never_urgent = r"canary|rehearsal|SERVER\.REMOVE|farshore\.gate\.|_REFUSED|farshore\.trace|CONSUMER\.LEADER\.STEPDOWN"
    app, system = ([subject for subject in subjects if not re.search(never_urgent, subject)] for subjects in (app, system))
    one_stream = [subject.replace(".*", "." + stream, 1) if re.match(r"\$JS\.(API\.(STREAM|CONSUMER)|SNAPSHOT)", subject) else subject
                  for subject in app for stream in ("ORDERS", "ORDERS_MIRROR", "FARSHORE_TAIL_ORDERS", "KV_FARSHORE_LOCK",
                                                    "KV_FARSHORE_STATE", "FARSHORE_JOURNAL", "FARSHORE_TRIAL_ORDERS", "$MQTT_msgs",
                                                    "$MQTT_out")]
    add_users(scenario, {"all": app, "one": sorted(set(one_stream)), **{f"a{i}": without(app, one) for i, one in enumerate(app)}},
              {"sall": system, **{f"s{i}": without(system, one) for i, one in enumerate(system)}})
    use(scenario, ("all", "one", "all"), "sall")
    logins = scenario.checks()["logins"]
    expect("the printed permissions pass, also when they are limited to the streams that exist", logins["result"] == "GO", logins)

    for first in range(0, len(app), len(ROLES)):
        numbers = range(first, first + len(ROLES))
        use(scenario, [f"a{i}" if i < len(app) else "all" for i in numbers], [f"s{i}" if i < len(system) else "sall" for i in numbers])
        items = {item["name"]: item for item in scenario.checks()["logins"]["items"]}
        for i, region in zip(numbers, ROLES, strict=True):
            for kind, subjects in (("app", app), ("sys", system)):
                if i < len(subjects):
                    item = items[f"{region}/operator.{kind}"]
                    expect(f"operator.{kind} without {subjects[i]} is noticed",
                           item["result"] in ("WARN", "STOP") and re.split(r"[*>]", subjects[i])[0] in json.dumps(item), item)


def run_verb(scenario, verb, *words, retry_on=()):
    plan = Retries("the " + verb, retry_on).plan(lambda: scenario.json("plan", verb, *words))
    expect(f"G38 accepts {verb}", state_of(plan, "G38") == "GO", findings(plan, "G38"))
    result = scenario.execute(plan, *words, waive=["G4", "G13", "G33:*"])
    expect(f"{verb} {' '.join(words)} ends DONE", result.returncode == 0, result.stdout)


def verbs_run_with_the_printed_permissions(scenario):
    """setup_command.py covers a failover that keeps names, and the failback that reconciles."""
    app, system = deploy(scenario)
    add_users(scenario, {"all": app}, {"sall": system})
    use(scenario, "all", "sall")
    scenario.move_meta_leader("east")
    run_verb(scenario, "leader")
    run_verb(scenario, "switchover", "--recipe", "restore")
    run_verb(scenario, "switchover", retry_on=["G27"])  # the new mirror catches up
    scenario.move_meta_leader("west")
    scenario.observe()
    scenario.kill("east")
    run_verb(scenario, "failover", "--recipe", "sources", retry_on=AFTER_LOSS)
    violations = [line for log in glob.glob(scenario.dir + "/*-n1.log") for line in read(log).splitlines() if "Violation" in line]
    expect("no server logged a permissions violation", not violations, violations)


def narrow_logins_change_nothing(scenario):
    app, system = deploy(scenario)
    lacking = {"consumer": "$JS.API.CONSUMER.DURABLE.CREATE.*.*", "chunks": "$JS.SNAPSHOT.RESTORE.*.*",
               "restore": "$JS.API.STREAM.RESTORE.*"}
    add_users(scenario, {**{name: without(app, subject) for name, subject in lacking.items()},
                         **{name + "_hidden": without(app, subject, USER_INFO) for name, subject in lacking.items()},
                         "snapshot_hidden": without(app, "$JS.API.STREAM.SNAPSHOT.*", USER_INFO),
                         "all_hidden": without(app, USER_INFO)}, {"sall": system})
    west = scenario.client("app", "west")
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
        for user in (name, name + "_hidden"):
            plan, result = fail_over(user)
            expect(f"{user}: G38 stops the plan unless permissions are hidden", state_of(plan, "G38") == ("STOP" if user == name else "GO"),
                   findings(plan, "G38"))
            expect(f"{user}: the run is refused, names the subject and changes nothing", result.returncode == 3 and
                   "may not publish to " + subject.split("*")[0] + "ORDERS_MIRROR" in result.stdout and is_untouched(), result.stdout)

    _, result = fail_over("snapshot_hidden")
    expect("a denied request ends its step with that cause", result.returncode != 0 and "no response" not in result.stdout and
           "permission denied: operator.app in west may not publish to $JS.API.STREAM.SNAPSHOT." in result.stdout, result.stdout)
    _, result = fail_over("all_hidden")
    expect("a login that only hides its permissions fails over", result.returncode == 0, result.stdout)


run(check_notices_each_missing_subject, narrow_logins_change_nothing, verbs_run_with_the_printed_permissions)
