"""A home folder, a configuration and doubles on loopback, for aws_credentials.py and proxies.py."""
import contextlib
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator

from checks import expect
from servers import die_with_parent

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "doubles"))
import aws
import route53

ADDRESS = "192.0.2.10"
CONFIG = """version: 1
regions:
  - {{name: rg1, role: primary, nats: {{urls: ["nats://127.0.0.1:1"]}}}}
  - {{name: rg2, role: standby, nats: {{urls: ["nats://127.0.0.1:1"]}}}}
dns:
  providers: [{{name: main, type: route53, zone: {zone}{more}}}]
  records:
"""
RECORD = "    - {{name: {name}, type: A, provider: main, targets: {{rg1: [192.0.2.10], rg2: [192.0.2.11]}}}}\n"
KEYS = {"AWS_ACCESS_KEY_ID": route53.KEY, "AWS_SECRET_ACCESS_KEY": route53.SECRET}


class Site:
    def __init__(self, program: str, stack: contextlib.ExitStack) -> None:
        self.program = program
        self.home = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.api, self.source = route53.Route53(), aws.Credentials()
        for double in (self.api, self.source):
            double.start()
            stack.callback(double.stop)
        self.api.add("api.example.org.", "A", [ADDRESS])
        self.url = f"http://127.0.0.1:{self.api.port}"
        self.names = ["api.example.org."]  # of the configured records
        local = f"http://127.0.0.1:{self.source.port}"
        # Every endpoint is on loopback in every run, and no real `aws` is on the PATH.
        self.env = {"HOME": str(self.home), "PATH": str(self.home / "bin"), "AWS_ENDPOINT_URL_STS": local + "/sts",
                    "AWS_CONTAINER_CREDENTIALS_FULL_URI": local + "/container",
                    "AWS_EC2_METADATA_SERVICE_ENDPOINT": local + "/"}

    def write(self, name: str, text: str, mode: int = 0o600) -> str:
        path = self.home / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        path.chmod(mode)
        return str(path)

    @contextlib.contextmanager
    def reader(self, more: str = "", *words: str, **env: str) -> Iterator[Callable[[], str]]:
        """One process; each call reads the record once. No answer may hold a secret."""
        more = (self.url and f', url: "{self.url}"') + (more and ", " + more)
        records = "".join(RECORD.format(name=name) for name in self.names)
        config = self.write("farshore.yaml", CONFIG.format(zone=route53.ZONE, more=more) + records)
        with subprocess.Popen([self.program, config, *words], env=self.env | env, stdin=subprocess.PIPE, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, preexec_fn=die_with_parent) as process:

            def read() -> str:
                assert process.stdin and process.stdout
                with contextlib.suppress(BrokenPipeError):
                    print(file=process.stdin, flush=True)
                line = process.stdout.readline().strip()
                if any(secret in line for secret in (route53.SECRET, route53.TOKEN, aws.WEB_TOKEN, "hunter")):
                    expect("no secret is printed", False, line)
                return line

            yield read
            rest = process.communicate(timeout=60)[0]
            if rest or process.returncode != 0:
                expect("read_records ends cleanly", False, process.returncode, rest)

    def reads(self, title: str, more: str = "", **env: str) -> None:
        with self.reader(more, **env) as read:
            line = read()
        expect(title, line == ADDRESS, line)

    def fails(self, title: str, text: str, more: str = "", **env: str) -> str:
        with self.reader(more, **env) as read:
            line = read()
        expect(title, line.startswith("error: ") and text in line, line)
        return line
