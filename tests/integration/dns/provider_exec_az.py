"""examples/dns/azure_dns.py for provider.py, against a stand-in for az."""
from exec_rows import ExampleRow


class ROW(ExampleRow):
    example, cli = "azure_dns.py", "az"
    kept = {"metadata": {"owner": "web team"}}
    targets = ("rg1.example.net.", "rg1.example.net")

    def command(self, login: str) -> list[str]:
        return [str(self.program), f"--subscription={login}", "--resource-group=dns"]
