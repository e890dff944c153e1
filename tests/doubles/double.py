"""What the doubles of DNS providers share: a server on loopback, its faults, and the path that asks for them.

    POST /_double {"fault":"throttle|lost|5xx|reset|slow|none","times":N}
    GET  /_double                 {"requests":N,"writes":N} that came

throttle  the next N requests are turned away for their number; with "writes":true only writes
lost      the next N writes are made, and the connection ends without an answer
5xx       the next N writes are not made, and end in a fault of the server; with "reads":true reads too
reset     the next N reads end without an answer
slow      the next N requests are answered late, by "seconds" (2)
none      no fault any more

A double answers as the real one does, and refuses what that one refuses; where they differ, the double is wrong.
"""
import http.server
import json
import threading
import time
import urllib.parse


class Double:
    """answer(), throttled() and broken() are the provider's own."""

    def __init__(self):
        self.faults, self.details, self.requests, self.writes = {}, {}, 0, 0
        self.lock = threading.RLock()
        self.server = None
        self.clock_off_s = 0  # of its clock, in the Date of its answers

    @property
    def port(self):
        return self.server.server_address[1]

    def answer(self, request):
        """(status, headers, text) of a Request."""
        raise NotImplementedError

    def throttled(self):
        """The same for one too many."""
        raise NotImplementedError

    def broken(self):
        """The same for a fault of the provider."""
        raise NotImplementedError

    def fault(self, kind, times=1, **details):
        with self.lock:
            if kind == "none":
                self.faults.clear()
            else:
                self.faults[kind], self.details[kind] = times, details

    def take(self, kind):
        """Is there such a fault? One fewer then."""
        left = self.faults.get(kind, 0)
        self.faults[kind] = max(0, left - 1)
        return left > 0

    def control(self, request):
        if request.method == "POST":
            words = json.loads(request.body)
            self.fault(words.pop("fault"), words.pop("times", 1), **words)
        return 200, {}, json.dumps({"requests": self.requests, "writes": self.writes})

    def serve_one(self, request):
        """The answer; None when it is lost."""
        is_write = request.method not in ("GET", "HEAD")
        with self.lock:
            if request.path == "/_double":
                return self.control(request)
            self.requests += 1
            self.writes += is_write
            late_s = self.details["slow"].get("seconds", 2) if self.take("slow") else 0
        time.sleep(late_s)
        with self.lock:
            if (is_write or not self.details.get("throttle", {}).get("writes")) and self.take("throttle"):
                return self.throttled()
            if (is_write or self.details.get("5xx", {}).get("reads")) and self.take("5xx"):
                return self.broken()
            if not is_write and self.take("reset"):
                return None
            answer = self.answer(request)
            return None if is_write and self.take("lost") else answer

    def start(self, port=0):
        """Serve from a thread of its own; port 0 takes a free one."""
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", port), handler_of(self))
        self.server.daemon_threads = True
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def stop(self):
        if self.server is not None:
            self.server.shutdown()
            self.server.server_close()
            self.server = None


class Request:
    """What came: method, path without its query, query as it stands, its decoded pairs, headers, body."""

    def __init__(self, handler):
        self.method, self.headers = handler.command, handler.headers
        self.path, _, self.query = handler.path.partition("?")
        self.pairs = dict(urllib.parse.parse_qsl(self.query, keep_blank_values=True))
        self.body = handler.rfile.read(int(handler.headers.get("Content-Length") or 0))


def handler_of(double):
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def log_message(self, format, *args):  # pylint: disable=redefined-builtin
            pass

        def date_time_string(self, timestamp=None):
            return super().date_time_string(time.time() + double.clock_off_s if timestamp is None else timestamp)

        def serve(self):
            answer = double.serve_one(Request(self))
            if answer is None:
                self.close_connection = True
                return
            status, headers, text = answer
            body = text.encode()
            self.send_response(status)
            for name, value in {**headers, "Content-Length": str(len(body))}.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = serve

    return Handler


def serve_for_ever(double, port):
    """For a double that is a process of its own: its port is what it prints."""
    double.start(port)
    print(double.port, flush=True)
    threading.Event().wait()
