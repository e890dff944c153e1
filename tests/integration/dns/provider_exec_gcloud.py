"""examples/dns/google_cloud_dns.py for provider.py, against a stand-in for gcloud."""
from typing import Any

from exec_rows import ExampleRow


class ROW(ExampleRow):
    example, cli, zone = "google_cloud_dns.py", "gcloud", "example"

    def command(self, login: str) -> list[str]:
        return [str(self.program), f"--project={login}"]

    def own(self, suite: Any) -> None:
        super().own(suite)
        self.fault("status_names")  # gcloud prints an error's status name instead of its code, if the API gives one.
        self.run_parts(suite, self.races)
