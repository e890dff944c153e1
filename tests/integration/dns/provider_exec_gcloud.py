"""examples/dns/google_cloud_dns.py for provider.py, against a stand-in for gcloud."""
from exec_rows import ExampleRow


class ROW(ExampleRow):
    example, cli, zone = "google_cloud_dns.py", "gcloud", "example"

    def command(self, login: str) -> list[str]:
        return [str(self.program), f"--project={login}"]
