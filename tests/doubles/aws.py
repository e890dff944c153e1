"""Doubles of where AWS credentials come from: STS, the container endpoint and IMDSv2. Loopback and tests only.

Source: botocore's credentials.py and utils.py.
"""
import json
import time
import urllib.parse

from double import Double, Request
from route53 import PASSING_KEY, SECRET, TOKEN

Answer = tuple[int, dict[str, str], str]

ROLE_ARN, WEB_TOKEN = "arn:aws:iam::123456789012:role/flip", "eyJhbGci.web+identity/token.c2lnbmVk"
AGENT_TOKEN, IMDS_TOKEN = "agent-token", "imds-session=="
ROLES = "/latest/meta-data/iam/security-credentials/"


def expiry(seconds: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + seconds))


def sts_error(status: int, code: str, message: str) -> Answer:
    return status, {}, (f"<ErrorResponse><Error><Type>Sender</Type><Code>{code}</Code>"
                        f"<Message>{message}</Message></Error></ErrorResponse>")


class Credentials(Double):
    """All three on one port, each under its own path."""

    def __init__(self) -> None:
        super().__init__()
        self.has_role = True
        self.sts_errors: list[tuple[int, str]] = []  # status and code of its next responses
        self.session_names: list[str] = []

    def answer(self, request: Request) -> Answer:
        if request.path == "/sts":
            return self.sts(request)
        if request.path == "/container":
            return self.role() if request.headers.get("Authorization") == AGENT_TOKEN else (401, {}, "")
        return self.imds(request)

    def broken(self) -> Answer:
        return 500, {}, ""

    def role(self) -> Answer:
        return 200, {}, json.dumps({"Code": "Success", "AccessKeyId": PASSING_KEY, "SecretAccessKey": SECRET,
                                    "Token": TOKEN, "Expiration": expiry(3600)}).replace("/", "\\/")

    def sts(self, request: Request) -> Answer:
        if self.sts_errors:
            return sts_error(*self.sts_errors.pop(0), "Try again")
        form = dict(urllib.parse.parse_qsl(request.body.decode()))
        if (request.method, form.get("Action"), form.get("Version")) != (
                "POST", "AssumeRoleWithWebIdentity", "2011-06-15") or not request.headers.get(
                "Content-Type", "").startswith("application/x-www-form-urlencoded"):
            return sts_error(400, "InvalidAction", "Could not find the operation")
        if len(form.get("RoleSessionName", "")) < 2:
            return sts_error(400, "ValidationError", "roleSessionName must have at least 2 characters")
        if form.get("WebIdentityToken") != WEB_TOKEN:
            return sts_error(400, "InvalidIdentityToken", f"Cannot verify {form.get('WebIdentityToken')}")
        if form.get("RoleArn") != ROLE_ARN:
            return sts_error(403, "AccessDenied", "Not authorized to perform sts:AssumeRoleWithWebIdentity")
        self.session_names.append(form["RoleSessionName"])
        return 200, {}, (
            '<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">\n'
            f"<AssumeRoleWithWebIdentityResult><Credentials>\n  <SessionToken>{TOKEN}</SessionToken>\n"
            f"  <SecretAccessKey>{SECRET}</SecretAccessKey>\n  <Expiration>{expiry(3600)}</Expiration>\n"
            f"  <AccessKeyId>{PASSING_KEY}</AccessKeyId>\n</Credentials></AssumeRoleWithWebIdentityResult>"
            "</AssumeRoleWithWebIdentityResponse>")

    def imds(self, request: Request) -> Answer:
        if (request.method, request.path) == ("PUT", "/latest/api/token"):
            seconds = request.headers.get("X-aws-ec2-metadata-token-ttl-seconds", "")
            return (200, {}, IMDS_TOKEN) if seconds.isdigit() and 1 <= int(seconds) <= 21600 else (400, {}, "")
        if request.headers.get("X-aws-ec2-metadata-token") != IMDS_TOKEN:
            return 401, {}, ""
        if self.has_role and request.path == ROLES:
            return 200, {}, "flip-role"
        return self.role() if self.has_role and request.path == ROLES + "flip-role" else (404, {}, "")
