"""The rendered dashboards of a region: asks Prometheus for each panel, and derives the colours from the panel's settings."""
import json
import math
import time

from postgres import Failure, wait

GREY = "#6e7079"
GOOD = {"green", GREY}


class Panel:
    """A panel, with `$service` filled in."""

    def __init__(self, model, service, prometheus):
        self.model, self.prometheus, self.title = model, prometheus, model["title"]
        self.expression = model["targets"][0]["expr"].replace("$service", service)
        self.alert = next((link["url"].rsplit("/", 1)[1] for link in model["links"]), None)
        self.field = model["fieldConfig"]["defaults"]

    def result(self):
        if self.model["targets"][0]["instant"]:
            return self.prometheus.query(self.expression)
        now = time.time()
        return self.prometheus.ask("query_range", query=self.expression, start=now - 10, end=now, step=1)["result"]

    def colour(self, value):
        for mapping in self.field["mappings"]:
            if mapping["type"] == "special" and math.isnan(value):
                return mapping["options"]["result"]["color"]
            if f"{value:g}" in mapping["options"]:
                return mapping["options"][f"{value:g}"]["color"]
        return [step["color"] for step in self.field["thresholds"]["steps"] if step["value"] is None or value >= step["value"]][-1]

    def colours(self):
        return {self.colour(value) for value in [float(one["value"][1]) for one in self.result()] or [math.nan]}


class Boards:
    """All panels, with the repeated rows expanded."""

    def __init__(self, region, prometheus):
        self.panels = []
        for path in sorted(region.glob("dashboards/*.json")):
            board = json.loads(path.read_text())
            names = next((one["query"] for one in board["templating"]["list"] if one["name"] == "service"), "")
            for model in board["panels"]:
                if model["type"] == "row":
                    services = names.split(",") if "repeat" in model else [names]
                else:
                    self.panels += [Panel(model, service, prometheus) for service in services]
        self.tiles = [panel for panel in self.panels if panel.model["type"] == "stat"]
        if not self.tiles:
            raise Failure(f"{region} has no dashboards")

    @staticmethod
    def until(what, faults):
        """Waits until `faults` returns none."""
        def probe():
            if found := faults():
                time.sleep(1)
                raise Failure(str(found))
            return True
        wait(what, 60, probe)

    def tile(self, title):
        tile, = (tile for tile in self.tiles if tile.title.startswith(title))
        return tile

    def coloured(self, what, wanted):
        """Waits until the tiles have exactly these colours. The keys are the starts of their titles."""
        def colours(title):
            return {colour for tile in self.tiles if tile.title.startswith(title) for colour in tile.colours()}
        self.until(what, lambda: [(title, found) for title in wanted if (found := colours(title)) != wanted[title]])

    def shows(self, title, value, colour):
        """Waits until the one tile whose title starts so has exactly this value and colour."""
        tile = self.tile(title)

        def faults():
            values = [float(one["value"][1]) for one in tile.result()]
            found = [(one, tile.colour(one)) for one in values]
            return found != [(value, colour)] and f"it shows {found}"
        self.until(f"{tile.title} shows {value} in {colour}", faults)

    def healthy(self, but=(), empty=()):
        """Every query has data, except for the titles in `empty`. Every tile is good, except for those in `but`."""
        asked = [panel for panel in self.panels if not panel.title.startswith(empty)]
        self.until(f"{len(asked)} queries of the dashboards have data", lambda: [panel.title for panel in asked if not panel.result()])
        self.until("the tiles are good", lambda: [(tile.title, tile.result()) for tile in self.tiles
                                                  if tile.title not in but and not tile.colours() <= GOOD])
