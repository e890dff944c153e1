#!/usr/bin/env python3
"""AWS credentials and endpoints are found as the AWS CLI finds them, and a large zone is read in time.

usage: aws_credentials.py READ_RECORDS
"""
import contextlib
import json
import socket
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from aws_site import ADDRESS, KEYS, Site, aws, route53
from checks import expect, failed

KEY_LINES = f"aws_access_key_id = {route53.KEY}\naws_secret_access_key = {route53.SECRET}\n"
WRONG_LINES = "aws_access_key_id = WRONG\naws_secret_access_key = wrong\n"
WRONG_KEYS = {"AWS_ACCESS_KEY_ID": "WRONG", "AWS_SECRET_ACCESS_KEY": "wrong"}


def helper(site: Site, name: str, script: str = "", **changes: object) -> str:
    """A program that logs its arguments, runs script, and prints credentials."""
    reply = {"Version": 1, "AccessKeyId": route53.PASSING_KEY, "SecretAccessKey": route53.SECRET,
             "SessionToken": route53.TOKEN, "Expiration": aws.expiry(3600), **changes}
    return site.write(name, f'#!/bin/sh\nprintf "%s|" "$@" >>"$HOME/calls"; echo >>"$HOME/calls"\n{script}\n'
                            f"echo '{json.dumps(reply)}'\n", 0o700)


def calls(site: Site) -> list[str]:
    return (site.home / "calls").read_text().splitlines() if (site.home / "calls").exists() else []


def environment(site: Site) -> None:
    site.write(".aws/credentials", "[default]\n" + WRONG_LINES)
    site.reads("the three variables log in, before any profile", AWS_ACCESS_KEY_ID=route53.PASSING_KEY,
               AWS_SECRET_ACCESS_KEY=route53.SECRET, AWS_SESSION_TOKEN=route53.TOKEN)
    site.fails("a key without its secret is an error", "secret access key is missing", AWS_ACCESS_KEY_ID="A")
    site.reads("key_env and secret_env win", "key_env: K, secret_env: S", K=route53.KEY, S=route53.SECRET, **WRONG_KEYS)
    site.fails("key_env alone does not fall back to other credentials", "secret_", "key_env: K", K="A", **KEYS)


def profiles(site: Site) -> None:
    site.write(".aws/credentials", f"[default]\n{WRONG_LINES}[dr]\n{KEY_LINES}")
    site.write(".aws/config", f"[profile dr]\n{WRONG_LINES}[profile 'in config']\ns3 =\n  a = b\n{KEY_LINES}")
    site.reads("AWS_PROFILE selects a profile, and the credentials file wins", AWS_PROFILE="dr")
    site.reads("aws_profile wins over the variables", "aws_profile: in config", AWS_PROFILE="default", **WRONG_KEYS)
    site.reads("the files can be moved", AWS_SHARED_CREDENTIALS_FILE=site.write("other", "[default]\n" + KEY_LINES),
               AWS_CONFIG_FILE="/dev/null")
    site.fails("a missing profile is named", "AWS profile gone: neither", AWS_PROFILE="gone")
    site.fails("a broken file is named with its line", "bad: line 2:", AWS_CONFIG_FILE=site.write("bad", "[a]\nhunter2"))
    site.fails("a file that every user can write is refused", "chmod o-w", AWS_CONFIG_FILE=site.write("open", "", 0o666))


def process(site: Site) -> None:
    site.write(".aws/config", f"[default]\ncredential_process = '{helper(site, 'my helper')}' \"a b\" $HOME;\n")
    with site.reader() as read:
        lines = [read(), read()]
    expect("one run of credential_process, without a shell, serves all requests",
           lines == [ADDRESS] * 2 and calls(site) == ["a b|$HOME;|"], lines, calls(site))
    helper(site, "my helper", f"echo hunter2; printf 'Session expired\\n\\033[2J hunter2 %s\\n' '{route53.SECRET}' >&2; exit 3")
    site.fails("its stderr is shown, cleaned and without secrets", "status 3: Session expired \\x1b[2J *** ***")
    helper(site, "my helper", Version=2)
    site.fails("another version is refused", '"Version": 1')
    site.write(".aws/config", "[default]\ncredential_process = absent\n")
    site.fails("a missing program is an error", "No such file")


def key_commands(site: Site) -> None:
    site.fails("a failing secret_command's stderr is shown without the command's own words", "status 4: Token has expired: ***",
               f'key_env: K, secret_command: "{helper(site, "get", "echo Token has expired: $1 >&2; exit 4")} hunter2"', K="A")


def refresh(site: Site) -> None:
    site.write(".aws/config", f"[default]\ncredential_process = {helper(site, 'get', Expiration=aws.expiry(-1))}\n")
    with site.reader() as read:
        read()
        count = len(calls(site))
        helper(site, "get", SessionToken="revoked")
        line = read()
        expect("expired credentials are fetched again", len(calls(site)) > count and "InvalidClientTokenId" in line, line)
        helper(site, "get")
        expect("credentials that AWS rejected are not kept", read() == ADDRESS)


def failed_refresh(site: Site) -> None:
    """AWS's clock, which the cache follows, is moved into the last minutes of the credentials."""
    site.write(".aws/config", f"[default]\ncredential_process = {helper(site, 'get')}\n")
    with site.reader() as read:
        read()
        helper(site, "get", "exit 1")
        site.api.clock_off_s = 3600 - 280
        line = read()
        expect("shortly before the expiry a refresh is tried, and its failure does no harm",
               line == ADDRESS and len(calls(site)) == 2, line, calls(site))
        site.api.clock_off_s = 3600 + 600
        line = read()
        expect("after the expiry the failure is reported", "failed with status 1" in line, line)


def cli(site: Site) -> None:
    site.write(".aws/config", "[profile sso]\nsso_session = corp\nsso_account_id = 1\nsso_role_name = dr\n"
                              f"[profile role]\nrole_arn = {aws.ROLE_ARN}\nsource_profile = role\n{WRONG_LINES}")
    site.fails("without the AWS CLI the error says what is needed", "version 2 of the AWS CLI", AWS_PROFILE="sso")
    helper(site, "bin/aws", 'echo "$AWS_EC2_METADATA_DISABLED,${AWS_CONTAINER_CREDENTIALS_FULL_URI:+set}" >>"$HOME/calls"',
           Expiration=time.strftime("%Y-%m-%dT%H:%M:%S+00:00", time.gmtime(time.time() + 3600)))
    site.reads("SSO goes through the AWS CLI", AWS_PROFILE="sso")
    site.reads("so does an assumed role", "aws_profile: role, aws_credentials: instance")
    start = "configure|export-credentials|--format|process|--profile|"
    expect("the CLI may use only the endpoints that the configuration selects",
           calls(site) == [start + "sso|", "true,", start + "role|", ","], calls(site))


def web_identity(site: Site) -> None:
    token = site.write("token", aws.WEB_TOKEN + "\n", 0o644)
    with site.reader(AWS_WEB_IDENTITY_TOKEN_FILE=token, AWS_ROLE_ARN=aws.ROLE_ARN) as read:
        lines = [read(), read()]
    expect("a web identity is exchanged once", lines == [ADDRESS] * 2 and site.source.requests == 1, lines)
    site.write(".aws/config", f"[profile web]\nrole_arn = {aws.ROLE_ARN}\nweb_identity_token_file = {token}\n"
                              "role_session_name = anna\n")
    site.reads("a profile may name it too", AWS_PROFILE="web")
    expect("the session has its name", site.source.session_names == ["farshore", "anna"], site.source.session_names)
    site.write("token", "hunter2.hunter3")
    site.fails("a refusal of STS is shown without the token", "HTTP 400: InvalidIdentityToken: Cannot verify", AWS_PROFILE="web")
    site.fails("a token without a role is an error", "AWS_ROLE_ARN", AWS_WEB_IDENTITY_TOKEN_FILE=token)


def roles(site: Site) -> None:
    agent = {"AWS_CONTAINER_AUTHORIZATION_TOKEN": aws.AGENT_TOKEN}
    site.fails("without credentials the error says what to do", "set `aws_credentials`", **agent)
    expect("endpoints that are not selected get no request", site.source.requests == 0)
    site.reads("a container role logs in", "aws_credentials: container", **agent, **WRONG_KEYS)
    site.reads("its token may be in a file", "aws_credentials: container",
               AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=site.write("agent", aws.AGENT_TOKEN))
    site.fails("the agent's refusal is shown", "HTTP 401", "aws_credentials: container")
    site.reads("an instance role logs in with IMDSv2", "aws_credentials: instance")
    site.source.has_role = False
    site.fails("an instance without a role is named so", "attach an instance profile", "aws_credentials: instance")
    site.fails("another source is a configuration error", "expected container or instance", "aws_credentials: ec2")


def transient_failures(site: Site) -> None:
    web = {"AWS_WEB_IDENTITY_TOKEN_FILE": site.write("token", aws.WEB_TOKEN), "AWS_ROLE_ARN": aws.ROLE_ARN}
    site.source.sts_errors = [(400, "IDPCommunicationError"), (400, "Throttling"), (503, "ServiceUnavailable")]
    site.reads("STS is retried after the errors that botocore retries", **web)
    site.source.sts_errors = [(400, "IDPCommunicationError")] * 5
    site.fails("a lasting failure is STS's", "STS failed 5 times: HTTP 400: IDPCommunicationError", **web)
    site.source.sts_errors = [(403, "AccessDenied")]
    site.fails("a refusal is not retried", "STS: HTTP 403: AccessDenied", **web)
    for source in ("container", "instance"):
        site.source.fault("5xx", reads=True)
        site.source.fault("reset")
        site.reads(f"the {source} endpoint is retried", f"aws_credentials: {source}", AWS_CONTAINER_AUTHORIZATION_TOKEN=aws.AGENT_TOKEN)


def endpoints(site: Site) -> None:
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        url, nowhere = site.url, f"http://127.0.0.1:{closed.getsockname()[1]}"
        site.env |= KEYS | {"https_proxy": nowhere}  # a request for AWS's own endpoint ends there
        site.reads("`url` wins over the variables", AWS_ENDPOINT_URL=nowhere, AWS_ENDPOINT_URL_ROUTE_53=nowhere)
        site.url = ""
        site.reads("AWS_ENDPOINT_URL moves Route 53", AWS_ENDPOINT_URL=url)
        site.reads("the service's own variable wins", AWS_ENDPOINT_URL=nowhere, AWS_ENDPOINT_URL_ROUTE_53=url + "/")
        site.fails("an error names the variable", "connection refused (the endpoint is from AWS_ENDPOINT_URL)", AWS_ENDPOINT_URL=nowhere)
        site.fails("a malformed URL is not echoed", "AWS_ENDPOINT_URL is not", AWS_ENDPOINT_URL=nowhere.replace("//", "//anna:hunter2@"))
        site.fails("the variables can be turned off", "HTTPS_PROXY is", AWS_ENDPOINT_URL=url, AWS_IGNORE_CONFIGURED_ENDPOINT_URLS="True")


def large_zone(site: Site) -> None:
    """With the time limit of a failover's plan."""
    def reads(title: str, step: int) -> None:
        site.names = [f"n{i:04}.example.org." for i in range(0, 3732, step)][::-1]
        with site.reader("", "failover", **KEYS) as read:
            line = read()
        expect(title, line == ADDRESS, line)

    for i in range(3732):
        site.api.add(f"n{i:04}.example.org.", "A", [ADDRESS if i in (3421, 3675) else "192.0.2.11"])  # the first of `names`
    reads("12 names on different pages are read", 311)
    site.api.operations.clear()
    reads("so are 50 names", 75)
    expect("neighbours share a request", site.api.operations.count("ListResourceRecordSets") <= 13, site.api.operations)
    site.api.fault("slow", 12, seconds=0.6)
    reads("a distant API gets more time while it keeps answering", 311)
    site.api.fault("none")
    site.api.add("n0311.example.org.", "A", [ADDRESS], Region="eu-central-1", SetIdentifier="eu")
    reads("a record that cannot be flipped does not cost the others", 311)


def wallboard(site: Site) -> None:
    for more in ("", "aws_credentials: instance"):
        with site.reader(more, "wall", **KEYS) as read:
            line = read()
        expect(f"the wallboard finds no credentials ({more or 'environment'})",
               line.startswith("error: ") and site.api.requests + site.source.requests == 0, line)


def partitions(site: Site) -> None:
    site.api.region = "us-gov-west-1"
    site.reads("GovCloud signs for us-gov-west-1", "aws_region: us-gov-east-1", **KEYS)
    site.fails("a wrong partition is not called a wrong secret", "set `aws_region`", **KEYS)
    site.api.region = "cn-northwest-1"
    site.reads("China signs for cn-northwest-1", "aws_region: cn-north-1", **KEYS)


def run(part: Callable[[Site], None]) -> None:
    with contextlib.ExitStack() as stack:
        part(Site(sys.argv[1], stack))


def main() -> int:
    with ThreadPoolExecutor(4) as pool:  # the parts mostly wait for the pause between Route 53 requests
        list(pool.map(run, (large_zone, environment, profiles, process, key_commands, refresh, failed_refresh, cli, web_identity,
                            roles, transient_failures, endpoints, wallboard, partitions)))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
