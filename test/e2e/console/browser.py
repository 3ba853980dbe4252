"""Debian's Chromium, headless, driven through the WebDriver protocol of chromedriver."""
from __future__ import annotations

import base64
import os
import subprocess
from typing import Any

from cluster import wait_until
from lib import is_port_free, temporary_dir
from web import Web

TAB, ENTER = "\ue004", "\ue007"
# The browser resolves no name, so it can reach nothing but the loopback address.
FLAGS = ["--headless=new", "--disable-gpu", "--disable-dev-shm-usage", "--disable-background-networking",
         "--disable-component-update", "--no-proxy-server", "--hide-scrollbars",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]


class Browser:
    def __init__(self, port: int) -> None:
        home = temporary_dir()
        self.driver = subprocess.Popen(["chromedriver", f"--port={port}"], stdout=subprocess.DEVNULL,
                                       stderr=subprocess.DEVNULL, env={"PATH": os.environ["PATH"], "HOME": home})
        self.port, self.session = port, ""
        # Chromium's sandbox does not start as root.
        self.flags = [*FLAGS, f"--user-data-dir={home}/profile", *["--no-sandbox"] * (os.geteuid() == 0)]

    def __enter__(self) -> Browser:
        try:
            wait_until(lambda: not is_port_free(self.port), 60, "chromedriver listens")
            options = {"goog:chromeOptions": {"args": self.flags}, "goog:loggingPrefs": {"browser": "ALL"}}
            self.session = "/" + self.call("", capabilities={"alwaysMatch": options})["sessionId"]
        except BaseException:
            self.driver.kill()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        try:
            self.call("", "DELETE")
        finally:
            self.driver.kill()
            self.driver.wait()

    def call(self, path: str, method: str = "POST", **body: Any) -> Any:
        response = Web(self.port).ask(method, f"/session{self.session}{path}", body if method == "POST" else None)
        assert response.status == 200, response
        return response.json()["value"]

    def open(self, url: str) -> None:
        self.call("/url", url=url)

    def evaluate(self, expression: str) -> Any:
        return self.call("/execute/sync", script=f"return {expression}", args=[])

    def texts(self, selector: str) -> list[str]:
        return list(self.evaluate(f"[...document.querySelectorAll({selector!r})].map(each => each.innerText)"))

    def element(self, selector: str) -> str:
        return f"/element/{next(iter(self.call('/element', using='css selector', value=selector).values()))}"

    def click(self, selector: str) -> None:
        self.call(f"{self.element(selector)}/click")

    def press(self, keys: str) -> None:
        """Types into whatever has the focus."""
        actions = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self.call("/actions", actions=[{"type": "key", "id": "keyboard", "actions": actions}])

    def devtools(self, command: str, **parameters: Any) -> Any:
        return self.call("/goog/cdp/execute", cmd=command, params=parameters)

    def emulate(self, width: int, scheme: str) -> None:
        self.devtools("Emulation.setDeviceMetricsOverride", width=width, height=700, deviceScaleFactor=1, mobile=False)
        self.devtools("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])

    def screenshot(self, path: str) -> None:
        """Of the whole page."""
        size = self.devtools("Page.getLayoutMetrics")["cssContentSize"]
        data = self.devtools("Page.captureScreenshot", captureBeyondViewport=True, clip={**size, "scale": 1})["data"]
        with open(path, "wb") as file:
            file.write(base64.b64decode(data))

    def errors(self) -> list[str]:
        return [entry["message"] for entry in self.call("/se/log", type="browser") if entry["level"] == "SEVERE"]
