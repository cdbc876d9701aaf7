"""`hagen assess --live` on a Cluster of the real operator, against the loss of each zone."""
import json
import time

from on_call import expect
from postgres import wait
from regions import PATIENCE, POSTGRES, SERVICE, SYSTEM

# Three times the longest failover after a crash that docs/recovery-times.md lists for this operator.
SILENCE = 105


def predict(me, zone):
    text = me.type(f"hagen assess --live --context {me.east.context} --namespace {SYSTEM} --lose zone={zone} --format json", None)
    state = json.JSONDecoder().raw_decode(text, text.index("{"))[0]["state"]
    items = {item["name"]: item for region in state["regions"] for item in region["items"]}
    return [items[f"stores.{POSTGRES}"], items[f"services.{SERVICE}"]]


def cut_each_zone(me):
    """The containers of the zone's only node die and stay down. The operator runs outside the zones."""
    east = me.east
    for zone in "east-a", "east-b", "east-c":
        wait("the Cluster is healthy", PATIENCE, east.whole)
        me.writes_again()
        predicted, node = predict(me, zone), f"{zone}-0"
        east.kubectl("cordon", node)
        for name, pod in list(east.nodes.pods.items()):
            if pod["spec"].get("nodeName") == node and name in east.kubelet.processes:
                east.nodes.held.add(name)
                east.kubelet.kill(name)
        count, deadline = len(me.writer.rows), time.monotonic() + SILENCE
        while not (writes := len(me.writer.rows) > count + 20) and time.monotonic() < deadline:
            time.sleep(1)
        outcomes = [item["outcome"] for item in predicted]
        agrees = outcomes[0] == "holds" and outcomes[1] != "fails" if writes else outcomes == ["fails", "fails"]
        expect(agrees, f"without {zone}, writes {'go on' if writes else 'stop'}; predicted for the store and its caller: {outcomes}", predicted)
        east.kubectl("uncordon", node)
        east.nodes.held.clear()
