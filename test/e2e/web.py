"""A small HTTP client for the end-to-end tests."""
from __future__ import annotations

import base64
import dataclasses
import http.client
import json
import socket
import ssl
from typing import Any


@dataclasses.dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def text(self) -> str:
        return self.body.decode(errors="replace")

    @property
    def context(self) -> str:
        return str(self.headers["X-Riak-Vclock"])

    def json(self) -> Any:
        return json.loads(self.body)

    def __repr__(self) -> str:
        return f"{self.status}\n{self.headers}{self.body[:1000]!r}"


class Web:
    """One connection to an HTTP port. It is opened again if the node closes it."""

    def __init__(self, port: int, login: str = "", ca: str = "") -> None:
        self.port = port
        self.always = {"Authorization": basic(login)} if login else {}
        self.connection = (
            http.client.HTTPSConnection("127.0.0.1", port, timeout=60, context=ssl.create_default_context(cafile=ca))
            if ca else http.client.HTTPConnection("127.0.0.1", port, timeout=60))

    def ask(self, method: str, path: str, body: Any = None, **headers: str) -> Response:
        """An underscore in a header's name is a hyphen, and an empty header is omitted. A dict is sent as JSON."""
        sent = dict(self.always)
        if body is not None:
            sent["Content-Type"] = "application/json" if isinstance(body, dict) else "text/plain"
        sent.update({name.replace("_", "-"): value for name, value in headers.items()})
        self.connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body,
                                {name: value for name, value in sent.items() if value})
        response = self.connection.getresponse()
        return Response(response.status, response.headers, response.read())

    def get(self, path: str, **headers: str) -> Response:
        return self.ask("GET", path, None, **headers)

    def put(self, path: str, body: Any, **headers: str) -> Response:
        return self.ask("PUT", path, body, **headers)

    def delete(self, path: str, **headers: str) -> Response:
        return self.ask("DELETE", path, None, **headers)


def basic(login: str) -> str:
    """The header Authorization for "user:password"."""
    return "Basic " + base64.b64encode(login.encode()).decode()


def read_to_end(connection: socket.socket) -> bytes:
    with connection.makefile("rb") as file:
        return file.read()


def exchange(port: int, request: bytes) -> bytes:
    """Sends raw bytes, and returns all that the node sends until it closes the connection."""
    with socket.create_connection(("127.0.0.1", port), 60) as connection:
        connection.sendall(request)
        connection.shutdown(socket.SHUT_WR)
        return read_to_end(connection)
