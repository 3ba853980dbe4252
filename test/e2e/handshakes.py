"""Bursts of TLS connections to one node, for a suite and a benchmark."""
from __future__ import annotations

import contextlib
import os
import signal
import socket
import ssl
import subprocess
from collections.abc import Iterator

from lib import Demo, temporary_dir


@contextlib.contextmanager
def tls_node(io_threads: int) -> Iterator[tuple[Demo, ssl.SSLContext]]:
    """A node that also accepts plain text, and a context that trusts it."""
    cert, key = (os.path.join(temporary_dir(), name) for name in ("cert.pem", "key.pem"))
    subprocess.run(["openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                    "-subj", "/CN=n1", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", cert],
                   check=True, capture_output=True)
    settings = {"TLS_CERT": cert, "TLS_KEY": key, "TLS_CA": cert, "IO_THREADS": str(io_threads)}
    with Demo(nodes=1, settings=settings) as demo:
        yield demo, ssl.create_default_context(cafile=cert)


def begin_handshakes(demo: Demo, context: ssl.SSLContext, count: int) -> list[ssl.SSLSocket]:
    """The node is paused meanwhile, so it finds all first messages at once. They must fit its listen queue."""
    pid, links = int(demo.pids()["n1"]), []
    os.kill(pid, signal.SIGSTOP)
    try:
        for _ in range(count):
            link = context.wrap_socket(socket.create_connection(("127.0.0.1", demo.port(1)), 60),
                                       server_hostname="127.0.0.1", do_handshake_on_connect=False)
            link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            link.setblocking(False)
            with contextlib.suppress(ssl.SSLWantReadError):
                link.do_handshake()
            link.settimeout(60)
            links.append(link)
    finally:
        os.kill(pid, signal.SIGCONT)
    return links
