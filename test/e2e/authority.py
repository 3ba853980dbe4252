"""A certificate authority for tests, on top of the openssl command."""
from __future__ import annotations

import time
from pathlib import Path

from lib import run, temporary_dir
from machines import Machine

DAY = 86400
KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc"


def openssl(words: str) -> None:
    run("openssl", *words.split()).check_returncode()


def date_in(seconds: int) -> str:
    return time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + seconds))


class Authority:
    """A root CA, or an intermediate CA if it has a parent."""

    def __init__(self, name: str, parent: Authority | None = None) -> None:
        self.name, self.dir = name, temporary_dir()
        self.pem = f"{self.dir}/ca.pem"
        openssl(f"req -x509 {KEY} -keyout {self.dir}/key -out {self.pem} {self.fields(parent)}")
        Path(self.dir, "index").touch()
        Path(self.dir, "conf").write_text(
            f"[ca]\ndefault_ca = ca\ndatabase = {self.dir}/index\nrand_serial = yes\nunique_subject = no\n"
            "default_md = sha256\npolicy = any\ncopy_extensions = copy\nx509_extensions = leaf\n"
            "[any]\nCN = supplied\n[leaf]\nbasicConstraints = CA:FALSE\n")

    def fields(self, signer: Authority | None) -> str:
        return (f"-subj /CN={self.name} -days 999 -addext keyUsage=keyCertSign" +
                (f" -CA {signer.pem} -CAkey {signer.dir}/key" if signer else ""))

    def text(self) -> str:
        return Path(self.pem).read_text()

    def cross_signed(self, signer: Authority) -> str:
        """This CA's name and key in a certificate from another CA."""
        openssl(f"req -x509 -key {self.dir}/key -out {self.dir}/cross {self.fields(signer)}")
        return Path(self.dir, "cross").read_text()

    def issue(self, node: Machine, seconds: int = 90 * DAY, host: str = "", uses: str = "serverAuth,clientAuth",
              starts: int = -2000 * DAY, into: str = "") -> None:
        """Writes the files `cert` and `key`. `seconds` and `starts` count from now."""
        into = into or node.dir
        openssl(f"req {KEY} -subj /CN=node -keyout {into}/key -out {self.dir}/asked "
                f"-addext subjectAltName=IP:{host or node.host} -addext extendedKeyUsage={uses}")
        openssl(f"ca -batch -notext -config {self.dir}/conf -cert {self.pem} -keyfile {self.dir}/key "
                f"-outdir {self.dir} -startdate {date_in(starts)} -enddate {date_in(seconds)} "
                f"-in {self.dir}/asked -out {into}/cert")
