"""`setup logins --yes` pushes no account that differs between the servers and the nsc store in more than farshore's additions.

Usage: nsc_store.py FARSHORE
"""
import base64
import json
import os
import pathlib
import shutil
import subprocess
import sys

import nkeys
from checks import check, finish, retry
from manual_steps import Site

SET_UP = "farshore setup logins --yes"


class SmallSite(Site):
    """One server in each region, an arbiter, and a second copy of the nsc store."""

    def super_cluster(self, sizes):
        super().super_cluster(dict.fromkeys((*sizes, "rg3"), 1))

    def shell(self, text):
        done = subprocess.run(["sh", "-ec", text], env=self.env, cwd=self.dir, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=300, check=False)
        print(f"$ {text}\n{done.stdout}", end="", flush=True)
        return done

    def succeeds(self, what, text):
        check(what, self.shell(text).returncode == 0)

    def store(self):
        return next(pathlib.Path(self.dir).rglob("nsc/stores"))

    def save(self):
        shutil.rmtree(f"{self.dir}/saved", ignore_errors=True)
        shutil.copytree(self.store(), f"{self.dir}/saved")

    def exchange(self):
        """The saved store and the current one change places."""
        store = self.store()
        for source, target in ((store, f"{self.dir}/moving"), (f"{self.dir}/saved", store), (f"{self.dir}/moving", f"{self.dir}/saved")):
            os.rename(source, target)
        self.shell("nsc env --operator acme --account SYS >/dev/null 2>&1")

    def target(self):
        return f"-u nats://{self.urls('rg1')[0].partition('://')[2]} --ca-cert {self.ca}"

    def jwts(self):
        """Those of the store, and those of the servers."""
        return {path: path.read_bytes() for path in pathlib.Path(self.dir).rglob("*.jwt") if path.is_file()}

    def refuses(self, what, *texts, command=SET_UP):
        before, done = self.jwts(), self.shell(command)
        check(what + " is refused", done.returncode != 0 and all(text in done.stdout for text in texts), done.stdout)
        check("and no JWT has changed", self.jwts() == before)

    def abandon_namesake(self, name):
        """Gives the resolvers another account of that name, whose key comes last in a pull."""
        key = nkeys.base32(base64.b32decode(("ADZZZZZZZZ" + name).ljust(56, "Z"))[:33])
        self.succeeds("an abandoned account", f"""cp -r {self.store()} copy; rm -r copy/acme/accounts/{name}
            nsc --config-dir copy --data-dir copy add account --name {name} --public-key {key}
            mv copy/acme/accounts/{name}/{name}.jwt abandoned; rm -r copy""")
        token = pathlib.Path(self.dir, "abandoned").read_text(encoding="ascii").strip()
        with self.client("sys", "rg1") as client:
            client.send(f"PUB $SYS.REQ.CLAIMS.UPDATE {client.inbox}.0 {len(token)}\r\n{token}\r\n")
            retry("the resolvers' copies", lambda: len(list(pathlib.Path(self.dir).glob(f"*.jwt/{key}.jwt"))) == len(self.regions))

    def miss(self, account, change):
        """Leaves a store that lacks a change which the servers have."""
        self.save()
        self.succeeds("a colleague pushes a change", f"nsc {change} --account {account}; nsc push --account {account} {self.target()}")
        self.exchange()


def check_stores(site):
    site.succeeds("config init", "farshore config init --context sys --context shop")
    site.miss("SYS", "revocations add-user --name sys --at 1000")
    site.refuses("a store without a revocation", "account SYS differs", "only on the servers: revocations", "nsc pull")
    site.succeeds("an edit without an effect renews the date", "nsc edit account --name SYS --conns -1")
    site.refuses("the same store with a newer date", "only on the servers: revocations")
    site.exchange()

    site.succeeds("an unpushed change", "nsc edit account --name SYS --conns 500")
    site.refuses("a store with an unpushed change", "only in your store:  limits")
    site.succeeds("it is taken back", "nsc edit account --name SYS --conns -1")

    site.save()
    site.succeeds("the script runs up to its pushes", "farshore setup users | grep -v '^nsc push' >edits.sh; sh edits.sh " + site.target())
    site.succeeds("farshore's unpushed additions are no obstacle", SET_UP)
    site.exchange()
    site.refuses("a store without farshore's accounts", "that your nsc store lacks")
    site.exchange()

    site.miss("FARSHORE", "revocations add-activation --service --subject 'farshore.told.>' --target-account '*' --at 1000")
    site.refuses("a store without a revocation inside farshore's own export", "account FARSHORE differs", "only on the servers: exports")
    site.exchange()
    site.miss("FARSHORE", "add mapping --from theirs --to other")
    site.refuses("a store without another team's mapping", "only on the servers: mappings")
    site.exchange()

    site.miss("SHOP", "add mapping --from theirs --to other")
    site.refuses("a store without a change of an application's account", "account SHOP differs", "only on the servers: mappings")
    site.exchange()

    site.save()
    site.succeeds("an account is signed with a key that the servers do not know", """nsc edit operator --sk generate
        key=$(nsc describe operator --json | grep -o 'O[A-Z2-7]\\{55\\}' | grep -vF $(nsc describe operator --field sub | tr -d '"'))
        nsc edit account --name FARSHORE_VIEW --conns -1 --private-key $key""")
    site.refuses("a signer that the servers do not trust", "account FARSHORE_VIEW is signed with", "do not trust")
    site.exchange()

    for name in ("SHOP", "SYS"):
        site.abandon_namesake(name)
    site.succeeds("abandoned accounts of the same names are no obstacle", SET_UP)
    site.miss("SHOP", "add mapping --from more --to other")
    site.refuses("the live one of two namesakes is compared, and a difference", "only on the servers: mappings")
    site.exchange()

    site.refuses("a script that reaches no resolver", "cannot read the servers' accounts", command="sh edits.sh")
    site.refuses("a script that cannot connect", "cannot read the servers' accounts", "failed to connect",
                 command="sh edits.sh " + site.target().partition(" --")[0])
    site.succeeds("the reader may compare by hand", "FARSHORE_ACCOUNTS_COMPARED=yes sh edits.sh")
    site.succeeds("the options of nsc push still count", f"sh edits.sh --system-user sys --timeout=2 {site.target()}")

    key = json.loads(site.shell("nsc describe account SYS --field nats.signing_keys").stdout)[0]
    next(pathlib.Path(site.dir).rglob(key + ".nk")).unlink()
    site.succeeds("the system account's identity key is enough", "sed '/^add_user --account/,$d' edits.sh | sh -s -- " + site.target())


def main():
    if not (nsc := os.environ.get("FARSHORE_NSC") or shutil.which("nsc")):
        print("no nsc (see scripts/fetch/nsc): skipped")
        sys.exit(77)
    with SmallSite([nsc]) as site:
        check_stores(site)
    finish()


if __name__ == "__main__":
    main()
