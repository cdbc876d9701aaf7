"""Headless Chromium with one tab, driven through the DevTools protocol on a pipe. It opens no port and resolves no name."""

import base64
import json
import os
import subprocess
from pathlib import Path

FLAGS = ["--headless", "--remote-debugging-pipe", "--no-first-run", "--disable-gpu", "--disable-extensions", "--hide-scrollbars",
         "--disable-background-networking", "--disable-component-update", "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND",
         "--disable-lcd-text", "--font-render-hinting=none", "--disable-smooth-scrolling", "--disable-dev-shm-usage",
         "--ipc-connection-timeout=300"]
KEYS = {"Tab": (9, ""), "Enter": (13, "\r"), "Escape": (27, ""), " ": (32, " ")}


class Browser:
    """Keeps its profile and its log in `directory`. `events` holds what happened since the last `open`."""

    def __init__(self, directory):
        # Chromium has no sandbox for root.
        flags = [*FLAGS, f"--user-data-dir={directory}/profile", *["--no-sandbox"] * (os.getuid() == 0)]
        env = {"PATH": os.environ["PATH"], "HOME": str(directory), "DBUS_SESSION_BUS_ADDRESS": "disabled:", "DBUS_SYSTEM_BUS_ADDRESS": "disabled:"}
        self.log = Path(directory) / "chromium.log"
        with self.log.open("wb") as log:
            # It reads commands from descriptor 3 and answers on 4.
            self.process = subprocess.Popen(["sh", "-c", 'exec chromium "$@" 3<&0 4>&1 </dev/null >&2', "sh", *flags, "about:blank"],
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, env=env)
        self.unread, self.events, self.session, self.calls = b"", [], {}, 0

    def __enter__(self):
        self.call("Target.setDiscoverTargets", discover=True, filter=[{"type": "page"}])
        tab = self.wait_for("Target.targetCreated")["targetInfo"]["targetId"]
        self.session = self.call("Target.attachToTarget", targetId=tab, flatten=True)
        for domain in "Page", "Runtime", "Log", "Network":
            self.call(f"{domain}.enable")
        self.call("Emulation.setFocusEmulationEnabled", enabled=True)
        return self

    def __exit__(self, *_):
        # Chromium ends when its pipe closes.
        try:
            self.process.communicate(timeout=60)
        except subprocess.TimeoutExpired:
            self.process.kill()

    def receive(self):
        while b"\0" not in self.unread:
            chunk = self.process.stdout.read1(1 << 20)
            if not chunk:
                raise RuntimeError(f"Chromium has ended:\n{self.log.read_text()[-2000:]}")
            self.unread += chunk
        text, self.unread = self.unread.split(b"\0", 1)
        message = json.loads(text)
        if "method" in message:
            self.events.append(message)
        return message

    def call(self, method, **params):
        self.calls += 1
        self.process.stdin.write(json.dumps({"id": self.calls, "method": method, "params": params, **self.session}).encode() + b"\0")
        self.process.stdin.flush()
        while (answer := self.receive()).get("id") != self.calls:
            pass
        if "error" in answer:
            raise RuntimeError(f"{method}: {answer['error']}")
        return answer["result"]

    def seen(self, *methods):
        return [event["params"] for event in self.events if event["method"] in methods]

    def wait_for(self, method):
        while not self.seen(method):
            self.receive()
        return self.seen(method)[0]

    def open(self, file):
        self.events.clear()
        self.call("Page.navigate", url=file.as_uri())
        self.wait_for("Page.loadEventFired")

    def look(self, scheme="light", width=1152, media="screen"):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=800, deviceScaleFactor=1, mobile=False)
        self.call("Emulation.setEmulatedMedia", media=media, features=[{"name": "prefers-color-scheme", "value": scheme}])

    def value(self, expression):
        """Evaluates JavaScript, in which `$` and `$$` select elements."""
        answer = self.call("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True, includeCommandLineAPI=True)
        if "exceptionDetails" in answer:
            raise RuntimeError(f"{expression}: {answer['result'].get('description')}")
        return answer["result"].get("value")

    def press(self, key):
        code, text = KEYS[key]
        self.call("Input.dispatchKeyEvent", type="keyDown", key=key, windowsVirtualKeyCode=code, text=text)
        self.call("Input.dispatchKeyEvent", type="keyUp", key=key, windowsVirtualKeyCode=code)

    def picture(self, top, height):
        clip = {"x": 0, "y": top, "width": self.value("innerWidth"), "height": height, "scale": 1}
        return base64.b64decode(self.call("Page.captureScreenshot", clip=clip, captureBeyondViewport=True)["data"])

    def pdf(self):
        return base64.b64decode(self.call("Page.printToPDF")["data"])
