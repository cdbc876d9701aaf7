"""Twenty pull requests for the gate of examples/ci. Without --all, one of each kind runs."""

import os

from runners import ROOT

BLUEPRINT = (ROOT / "tests/diff/gate.yaml").read_text()
# The edit, and what the first line of the comment must say.
HARMFUL = [
    ("rto: 1h", "rto: 8h", "is loosened from 1 h to 8 h"),
    ("min: 6", "min: 2", "now fails"),
    (", rpo: 5m", "", "RPO of 5 min is removed"),
    ("mysql-live", "mysql-staging", "another datastore"),
    ("api:1.0.0", "api:2.0.0", "major version"),
    ("monitoring: {", "# {", "no alert is left"),
    ("members: 3", "members: 1", "last standby"),
    ("retention: 30d", "retention: 14d", "data-loss"),
]
HARMLESS = [
    ("api:1.0.0", "api:1.1.0"),
    ("4ffcb2f6", "0123abcd"),
    ("team-a", "team-b"),
    ("min: 6", "min: 9"),
    ("LOG_LEVEL: info", "LOG_LEVEL: debug"),
    ("LOG_LEVEL: info", "LOG_LEVEL: info, DB_POOL_SIZE: '20'"),
    ("memory: 256Mi", "memory: 512Mi"),
    ("size: 20Gi", "size: 40Gi"),
    ("retention: 30d", "retention: 60d"),
    ("0 */4 * * *", "30 */4 * * *"),
    ("rto: 1h", "rto: 40m"),
    ("runbooks.example.com", "wiki.example.com"),
]
UNGATED = {"since": False, "fail-on": "", "max-risk": "", "fail-on-regression": False}


def play_all(repo, passes):
    def edit(old, new, render=True):
        assert old in BLUEPRINT, old
        repo.commit({"blueprint.yaml": BLUEPRINT.replace(old, new)}, render=render)

    def expect(answer, reason="", inputs=None):
        passes(repo.play(inputs), failed=answer == "Do not merge:")
        ((_, comment),) = repo.comments
        first = comment.splitlines()[2]
        assert first.startswith(f"**{answer}"), comment
        assert reason in first, comment

    count = 1 if os.environ.get("HAGEN_SHORT") else None
    for old, new, reason in reversed(HARMFUL[:count]):
        edit(old, new)
        expect("Do not merge:", reason)
    expect("May merge:", "not gated", UNGATED)
    repo.forge.labels = ["urgent", "hagen-accept-risk"]
    expect("May merge, because the label `hagen-accept-risk`", "is loosened")
    edit("min: 6", "min: 3", render=False)
    expect("Do not merge:", "does not match")
    repo.forge.labels = []
    for old, new in HARMLESS[:count]:
        edit(old, new)
        expect("May merge:", "no objective regresses")
