"""Reads the commands of a cluster's README, so that a test runs what people paste."""
import re


class Page:
    """README.md of a cluster: its blocks, and the commands of its steps."""

    def __init__(self, path):
        self.text = path.read_text(encoding="utf-8")
        self.head = re.search(r"^```sh\n(.*?)^```$", self.text, re.S | re.M)[1]

    def section(self, title):
        return re.search(rf"^#+ {re.escape(title)}\n(.*?)(?=^## |\Z)", self.text, re.S | re.M)[1]

    def step(self, title, number):
        """The commands of a step, as they stand there."""
        return self.commands(re.search(rf"^{number}\. (.*?)$", self.section(title), re.M)[1])

    @staticmethod
    def commands(text):
        return [span for span in re.findall(r"`([^`]+)`", text) if re.match(r"(k|ctl|sql|for|kubectl) ", span)]

    def block(self, title):
        return re.search(r"^```sh\n(.*?)^```$", self.section(title), re.S | re.M)[1]
