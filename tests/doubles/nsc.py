"""Stands in for nsc where that is not built. It signs real JWTs, and pushes them to real servers.

It knows only the commands of the script that `farshore setup users` prints, and those that create an operator for a test. Any other
command or flag fails. The store is one file in XDG_DATA_HOME. It needs tests/integration/support on its path.
"""
import argparse
import json
import os
import pickle
import sys
import types
import urllib.parse

from nkeys import Key, creds
from operator_mode import ACCOUNT_LIMITS, JETSTREAM_LIMITS, NO_LIMITS, permission

STORE = os.path.join(os.environ["XDG_DATA_HOME"], "nsc-double")
COMMANDS = {}


def command(*flags):
    """Registers the function VERB_NOUN with its flags. A flag that ends in "!" has no value, and one in "*" can be repeated."""
    def register(function):
        COMMANDS[tuple(function.__name__.split("_"))] = function, flags
        return function
    return register


def find(table, name):
    return table[name] if name in table else sys.exit(f"nsc: {name} does not exist")


def sign_account(store, name):
    account = find(store.accounts, name)
    return store.operator.claim(account.key, name, account.claims)


def covers(pattern, subject):
    wanted, tokens = pattern.split("."), subject.split(".")
    if wanted[-1] == ">":
        wanted = wanted[:-1] + ["*"] * max(1, len(tokens) - len(wanted) + 1)
    return len(wanted) == len(tokens) and all(one in ("*", other) for one, other in zip(wanted, tokens, strict=True))


@command("name", "sys!")
def add_operator(store, args):
    store.operator = Key("operator")
    add_account(store, types.SimpleNamespace(name="SYS"))
    add_user(store, types.SimpleNamespace(account="SYS", name="sys", allow_pub=[], allow_sub=[]))
    store.jwt = store.operator.claim(store.operator, args.name, {"system_account": store.accounts["SYS"].key.public})


@command("name")
def add_account(store, args):
    claims = {"limits": dict(ACCOUNT_LIMITS), "signing_keys": [], "exports": [], "imports": [], "mappings": {}}
    store.accounts[args.name] = types.SimpleNamespace(key=Key("account"), claims=claims, users={})


@command("name", "sk", "js-disk-storage", "js-mem-storage")
def edit_account(store, args):
    claims = find(store.accounts, args.name).claims
    if args.sk:
        claims["signing_keys"].append(Key("account").public)
    if args.js_disk_storage or args.js_mem_storage:
        claims["limits"].update(JETSTREAM_LIMITS, disk_storage=int(args.js_disk_storage or 0), mem_storage=int(args.js_mem_storage or 0))


@command("name", "field")
def describe_account(store, args):
    print(json.dumps(find({"sub": find(store.accounts, args.name).key.public}, args.field or "sub")))


@command("account", "name")
def describe_user(store, args):
    find(find(store.accounts, args.account).users, args.name)


@command("account", "name", "allow-pub*", "allow-sub*")
def add_user(store, args):
    account, key = find(store.accounts, args.account), Key("user")
    claims = {**NO_LIMITS, "pub": permission(args.allow_pub, ()), "sub": permission(args.allow_sub, ())}
    account.users[args.name] = creds(account.key.claim(key, args.name, claims), key.seed)


@command("account", "name")
def generate_creds(store, args):
    print(find(find(store.accounts, args.account).users, args.name), end="")


@command("account", "name", "subject", "private!", "service!", "response-type")
def add_export(store, args):
    find(store.accounts, args.account).claims["exports"].append(
        {"name": args.name, "subject": args.subject, "token_req": args.private, "type": "service" if args.service else "stream",
         **({"response_type": args.response_type} if args.response_type else {})})


@command("account", "subject", "target-account")
def generate_activation(store, args):
    """Prints the import's members beside the token, so that `add import` need not decode it."""
    account = find(store.accounts, args.account)
    kinds = [export["type"] for export in account.claims["exports"] if covers(export["subject"], args.subject)]
    if not kinds:
        sys.exit(f"nsc: {args.account} does not export {args.subject}")
    target = types.SimpleNamespace(public=args.target_account, kind="activation")
    token = account.key.claim(target, args.subject, {"subject": args.subject, "kind": kinds[0]})
    print(json.dumps({"account": account.key.public, "subject": args.subject, "type": kinds[0], "token": token}))


@command("account", "name", "token", "local-subject")
def add_import(store, args):
    with open(args.token, encoding="ascii") as file:
        find(store.accounts, args.account).claims["imports"].append(
            {"name": args.name, **json.load(file), **({"local_subject": args.local_subject} if args.local_subject else {})})


@command("account", "subject")
def delete_import(store, args):
    imports = find(store.accounts, args.account).claims["imports"]
    imports.remove(find({one["subject"]: one for one in imports}, args.subject))


@command("account", "from", "to")
def add_mapping(store, args):
    find(store.accounts, args.account).claims["mappings"][vars(args)["from"]] = [{"subject": args.to}]


@command("mem-resolver!", "sys-account")
def generate_config(store, args):
    preload = "".join(f'  {account.key.public}: "{sign_account(store, name)}"\n' for name, account in store.accounts.items())
    print(f'operator: "{store.jwt}"\nsystem_account: {find(store.accounts, args.sys_account).key.public}\n'
          f"resolver: MEMORY\nresolver_preload {{\n{preload}}}")


@command("account", "u", "ca-cert")
def push(store, args):
    from servers import connect  # only this command needs TLS, which is slow to import

    if not args.u.startswith("nats://"):  # nsc refuses tls://
        sys.exit(f"nsc: the scheme of {args.u} is not supported")
    token, login = sign_account(store, args.account), STORE + ".creds"
    with open(login, "w", encoding="ascii") as file:
        file.write(store.accounts["SYS"].users["sys"])
    link, replies = connect(urllib.parse.urlsplit(args.u).port, creds=login, ca=args.ca_cert)
    link.sendall(f"SUB _INBOX.push 1\r\nPUB $SYS.REQ.CLAIMS.UPDATE _INBOX.push {len(token)}\r\n{token}\r\n".encode())
    reply = next(json.loads(line) for line in replies if line.startswith(b"{"))
    if "error" in reply:
        sys.exit(f"nsc: the server refused {args.account}: {reply['error']}")


def main(words):
    name = ("push",) if words[0] == "push" else tuple(words[:2])
    function, flags = find(COMMANDS, name)
    parser = argparse.ArgumentParser("nsc", allow_abbrev=False)
    for flag in flags:
        options = {"!": {"action": "store_true"}, "*": {"action": "append", "default": []}}.get(flag[-1], {})
        parser.add_argument(("-" if len(flag) == 1 else "--") + flag.rstrip("!*"), **options)
    store = types.SimpleNamespace(accounts={})
    if os.path.exists(STORE):
        with open(STORE, "rb") as file:
            store = pickle.load(file)
    function(store, parser.parse_args(words[len(name):]))
    with open(STORE, "wb") as file:
        pickle.dump(store, file)


if __name__ == "__main__":
    main(sys.argv[1:])
