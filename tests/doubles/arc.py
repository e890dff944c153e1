"""A double of a cluster of Route 53 ARC: its regional endpoints, its routing controls and their safety rules.

GetRoutingControlState and UpdateRoutingControlStates, in AWS JSON 1.0. Each endpoint is a server of its own, and takes
only signatures for its own AWS region. An update is applied whole or not at all. The faults of an endpoint are:

unavailable  EndpointTemporarilyUnavailableException; with writes=True only for updates
throttle     ThrottlingException; with writes=True only for updates
5xx          an update is not applied, and ends in InternalServerException; with reads=True a read too
denied       AccessDeniedException, as from a policy that excludes the AWS region; with writes=True only for updates
lost         an update is applied, and the connection ends without a response
silent       a request gets no response until the cluster stops
garbled      status 200 with a body that is not JSON

Source: botocore's model of route53-recovery-cluster, version 2019-12-02. The model does not say how a safety rule's
refusal is reported, so `refusal` selects the code and whether the message names the rule.
"""

import hmac
import json
import re
import threading
from collections.abc import Callable
from typing import Any

from double import Double, Request
from route53 import KEY, PASSING_KEY, SECRET, TOKEN, canonical, signature

PANEL = "arn:aws:route53-recovery-control::111122223333:controlpanel/0123456789abcdef0123456789abcdef"
RULE = PANEL + "/safetyrule/00112233aabbccdd"
AWS_REGIONS = ["us-east-1", "us-west-2", "eu-west-1", "ap-northeast-1", "ap-southeast-2"]
JSON = "application/x-amz-json-1.0"
HEADERS = {"Content-Type": JSON, "x-amzn-RequestId": "6f1c-double"}

Answer = tuple[int, dict[str, str], str]
States = dict[str, str]


def arn_of(name: str) -> str:
    return f"{PANEL}/routingcontrol/{name}"


class ApiError(Exception):
    def __init__(self, status: int, code: str, message: str, **more: Any) -> None:
        super().__init__(message)
        body = {"__type": "com.amazonaws.route53recoverycluster#" + code, "message": message, **more}
        self.answer: Answer = status, HEADERS, json.dumps(body)


def invalid(message: str) -> ApiError:
    return ApiError(400, "ValidationException", message, reason="fieldValidationFailed")


class Cluster:
    def __init__(self, states: States) -> None:
        self.states = states  # by ARN
        self.updates: list[dict[str, Any]] = []  # every update that reached an endpoint
        self.rule: Callable[[States], bool] = lambda _: True
        self.refusal = "ConflictException", RULE
        self.may_update = True
        self.stopping = threading.Event()
        self.endpoints = [Endpoint(self, region) for region in AWS_REGIONS]

    def start(self) -> None:
        for endpoint in self.endpoints:
            endpoint.start()

    def stop(self) -> None:
        self.stopping.set()
        stops = [threading.Thread(target=endpoint.stop) for endpoint in self.endpoints]
        for stop in stops:
            stop.start()
        for stop in stops:
            stop.join()

    def find(self, arn: object) -> str:
        if not isinstance(arn, str) or not re.fullmatch(r"[A-Za-z0-9:./_-]{1,255}", arn):
            raise invalid("RoutingControlArn is not valid")
        if arn not in self.states:
            raise ApiError(404, "ResourceNotFoundException", "No such routing control", resourceId=arn, resourceType="")
        return arn

    def get(self, body: dict[str, Any]) -> dict[str, str]:
        arn = self.find(body.get("RoutingControlArn"))
        return {"RoutingControlArn": arn, "RoutingControlState": self.states[arn], "RoutingControlName": "control"}

    def update(self, body: dict[str, Any]) -> dict[str, str]:
        entries = body.get("UpdateRoutingControlStateEntries")
        if not isinstance(entries, list) or any(one.get("RoutingControlState") not in ("On", "Off") for one in entries):
            raise invalid("UpdateRoutingControlStateEntries is not valid")
        if not self.may_update:
            raise ApiError(403, "AccessDeniedException", "Not authorized to perform UpdateRoutingControlStates")
        states = self.states | {self.find(one.get("RoutingControlArn")): one["RoutingControlState"] for one in entries}
        if not self.rule(states) and RULE not in body.get("SafetyRulesToOverride", []):
            code, named = self.refusal
            raise ApiError(409 if code == "ConflictException" else 400, code, f"The update is blocked by {named}.")
        self.states = states
        return {}


class Endpoint(Double):
    def __init__(self, cluster: Cluster, aws_region: str) -> None:
        super().__init__()
        self.cluster, self.aws_region = cluster, aws_region

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.port}/v1"

    def has_fault(self, kind: str, is_update: bool) -> bool:
        return (is_update or not self.details.get(kind, {}).get("writes")) and self.take(kind)

    def serve_one(self, request: Request) -> Answer | None:
        """Every request is a POST, so its target tells a read from an update."""
        operation = request.headers.get("X-Amz-Target", "")
        is_update = operation == "ToggleCustomerAPI.UpdateRoutingControlStates"
        self.requests += 1
        if is_update:
            self.cluster.updates.append(json.loads(request.body))
        if self.has_fault("silent", is_update):
            self.cluster.stopping.wait()
            return None
        if self.has_fault("garbled", is_update):
            return 200, {}, "<html>a captive portal</html>"
        try:
            self.verify(request)
            self.raise_fault(is_update)
            if not is_update and operation != "ToggleCustomerAPI.GetRoutingControlState":
                raise ApiError(400, "UnknownOperationException", operation)
            result = (self.cluster.update if is_update else self.cluster.get)(json.loads(request.body))
        except ApiError as error:
            return error.answer
        return None if is_update and self.take("lost") else (200, HEADERS, json.dumps(result))

    def raise_fault(self, is_update: bool) -> None:
        if self.has_fault("unavailable", is_update):
            raise ApiError(503, "EndpointTemporarilyUnavailableException", "Try another endpoint")
        if self.has_fault("throttle", is_update):
            raise ApiError(429, "ThrottlingException", "Rate exceeded", retryAfterSeconds=7)
        if self.has_fault("denied", is_update):
            raise ApiError(403, "AccessDeniedException", "Denied by a service control policy")
        if (is_update or self.details.get("5xx", {}).get("reads")) and self.take("5xx"):
            raise ApiError(500, "InternalServerException", "Internal error")

    def verify(self, request: Request) -> None:
        if (request.method, request.path, request.headers.get("Content-Type")) != ("POST", "/v1", JSON):
            raise ApiError(404, "UnknownOperationException", "No such operation")
        found = re.fullmatch(
            r"AWS4-HMAC-SHA256 Credential=([^/]+)/([^,]+), ?SignedHeaders=([^,]+), ?Signature=([0-9a-f]{64})",
            request.headers.get("Authorization", ""),
        )
        if found is None:
            raise ApiError(403, "MissingAuthenticationTokenException", "Missing Authentication Token")
        key, scope, signed, given = found.groups()
        names, moment = signed.split(";"), request.headers.get("X-Amz-Date", "")
        if (key, request.headers.get("X-Amz-Security-Token")) not in ((KEY, None), (PASSING_KEY, TOKEN)):
            raise ApiError(403, "UnrecognizedClientException", "The security token is invalid")
        if scope != f"{moment[:8]}/{self.aws_region}/route53-recovery-cluster/aws4_request":
            raise ApiError(403, "InvalidSignatureException", "The credential has the wrong scope")
        needed = {"host"} | {name.lower() for name in request.headers if name.lower().startswith("x-amz-")}
        text = canonical(request, names)
        if names != sorted(names) or not needed <= set(names) or text is None:
            raise ApiError(400, "IncompleteSignatureException", "A header is not signed")
        if not hmac.compare_digest(given, signature(SECRET, scope, moment, text)):
            raise ApiError(403, "InvalidSignatureException", f"The canonical request should have been '{text}'")
