"""Two events overlap while clients in every zone write to one datastore. nodes_schedules.py describes the schedules.

HAGEN_SCHEDULES replaces the schedules of a run with seeds or schedules, separated by commas.
"""
import functools
import math
import os
import time

import nodes_events as events
import nodes_schedules
import nodes_volumes
from derived import Scenario, Stall, interval
from nodes_clients import Clients
from nodes_datastores import DATASTORES
from nodes_faults import NODES, REDIS_LAG
from nodes_processes import MemoryLimits
from nodes_schedules import Schedule
from nodes_system import PATIENCE, Writer, expect
from postgres import Failure, ok, say, wait

EVENTS = {
    "kill": events.Kill,
    "delete": events.Delete,
    "lose-volume": events.LoseVolume,
    "fill-volume": events.FillVolume,
    "power": events.CutPower,
    "partition": events.Partition,
    "backup": events.Backup,
    "roll": events.Roll,
    "add-shard": functools.partial(events.Reshard, before=3, after=4),
    "remove-shard": functools.partial(events.Reshard, before=4, after=3),
}
# With `appendfsync everysec`, a crash loses the writes of this many seconds.
UNSYNCED = 2


def make_event(datastore, text):
    kind, *role = text.split(":")
    if kind in EVENTS:
        return EVENTS[kind](datastore, *role)
    service, manner = kind.split("-")
    return (events.ApiFault if service == "api" else events.ServiceFault)(datastore, service, manner)


class Run:
    """One schedule. A broken promise is recorded in `problems`; a system that does not heal raises Failure."""

    def __init__(self, datastore, clients, schedule):
        self.datastore, self.system, self.clients, self.schedule = datastore, datastore.system, clients, schedule
        self.events = [make_event(datastore, text) for text in (schedule.first, schedule.second)]
        self.problems = []

    def check(self, holds, what):
        if holds:
            ok(what)
        else:
            say(f"    BROKEN  {what}")
            self.problems.append(what)

    def assessed(self, event):
        return Scenario([self.system.blueprint], event.scenario, self.datastore.item)

    def promised_outage(self):
        """What `assess` says for the one event that stops an instance. It promises no time for two, or for one without its needs."""
        stopping = [event for event in self.events if event.scenario]
        if not stopping:
            return 0
        if len(stopping) > 1 or any(event.service in self.datastore.needs for event in self.events):
            return math.inf
        return self.assessed(stopping[0]).worst()

    def permitted_loss(self):
        """The seconds of acknowledged writes that may be lost. `assess` gives the loss of a failover as the lag of the replica."""
        if self.datastore.item.startswith("postgres."):
            return 0
        stopping = [event for event in self.events if event.scenario]
        if not stopping:
            return 0
        # If a second instance stops, a replica may lag for as long as the faults last.
        is_one_instance = len(stopping) == 1 or all(getattr(event, "role", None) == "primary" for event in stopping)
        lag = max(REDIS_LAG, UNSYNCED) if is_one_instance else self.schedule.delay + self.schedule.duration
        dropped = (self.assessed(event).row["loss"]["steps"] for event in stopping if isinstance(event, events.Partition))
        return lag + sum(interval([step for step in steps if step["role"] == "decides"])[1] for steps in dropped)

    def prepare(self):
        for event in self.events:
            event.prepare()
        primary, standby = wait("the datastore is whole", PATIENCE, self.datastore.check_whole)
        members = {"primary": self.datastore.member(primary), "standby": self.datastore.member(standby)}
        for event in self.events:
            if isinstance(event, events.InstanceFault):
                event.aim(members)
                say(f"the {event.role} is {event.member.pod} on {event.member.node}")
        self.clients.wait_for_writes()

    def strike(self):
        """A service stays away until writes have resumed, if they must resume without it. So it cannot hide a longer outage."""
        first, second = self.events
        spared = [node for node in NODES if node not in (first.node, second.node)]
        promised = self.promised_outage()
        self.since, stall = time.monotonic(), Stall()
        first.start()
        time.sleep(self.schedule.delay)
        second.start()
        time.sleep(self.schedule.duration)
        for event in self.events:
            if not event.service:
                event.end()
        if promised < math.inf:
            try:
                self.clients.wait_for_writes(spared, max(promised - self.schedule.duration, 0) + 30)
            except Failure as failure:
                say(str(failure))
        for event in self.events:
            if event.service:
                event.end()

        self.heal()
        gap, stalled = self.clients.longest_gap(self.since, spared), stall.end()
        promise = f"up to {promised:g} s" if promised < math.inf else "nothing"
        self.check(gap <= promised + Writer.RESOLUTION + stalled, f"writes stopped for {gap:.1f} s; `assess` promises {promise}; stall {stalled:.1f} s")

    def is_serving(self, since):
        try:
            return self.clients.have_written(since)
        except Failure:
            if time.monotonic() > since + 20:
                self.datastore.answer_page()
            raise

    def heal(self):
        wait("all clients write again", PATIENCE, functools.partial(self.is_serving, time.monotonic()))
        for event in self.events:
            event.finish()
        wait("the datastore is whole again", PATIENCE, self.datastore.check_whole)
        self.clients.wait_for_writes()

    def check_writes(self):
        written = sorted((attempt for attempts in self.clients.acknowledged(0).values() for attempt in attempts), key=lambda attempt: attempt["at"])
        recent = [attempt for attempt in written if attempt["at"] > self.since - UNSYNCED]
        if self.datastore.item.startswith("postgres."):
            late = overlapping(recent)
            self.check(not late, f"{len(late)} writes reached a former primary after its successor had taken a write")

        # A sample of the earlier values stands for the data that was there before.
        earlier = [attempt for attempt in written if attempt["at"] <= self.since - UNSYNCED and not attempt.get("is_lost")]
        lost = self.clients.missing(earlier[::50] + recent)
        span, permitted = lost[-1]["at"] - lost[0]["at"] if lost else 0, self.permitted_loss()
        holds = not lost or span < permitted and lost[0]["at"] > self.since - UNSYNCED
        self.check(holds, f"{len(lost)} of {len(recent)} acknowledged writes are lost, within {span:.1f} s; `assess` permits {permitted:.1f} s")
        for attempt in lost:
            attempt["is_lost"] = True

    def check_backup(self):
        # An operator may still be starting, and refuse the request.
        name = wait("a backup is requested", PATIENCE, self.datastore.start_backup)
        self.check(self.datastore.await_backup(name) == "completed", "the next backup succeeds")

    def clean_up(self):
        for event in self.events:
            event.clean_up()
        self.datastore.restore_roles()


def overlapping(written):
    """The writes that began on one timeline when a later timeline had acknowledged a write. `written` is in the order of time."""
    first_writes = {}
    for attempt in written:
        first_writes.setdefault(attempt["timeline"], attempt["at"])
    return [attempt for attempt in written if any(later > attempt["timeline"] and at < attempt["began"] for later, at in first_writes.items())]


def choose_schedules(name):
    if chosen := os.environ.get("HAGEN_SCHEDULES"):
        texts = [text.strip() for text in chosen.split(",")]
    else:
        expect(not nodes_schedules.unused_kinds(), "the schedules of all datastores use every kind of event", nodes_schedules.unused_kinds())
        texts = [*map(str, nodes_schedules.SEEDS[name]), *nodes_schedules.NAMED[name]]
    for text in texts:
        if text.isdigit():
            yield f"seed {text}", nodes_schedules.draw(name, text)
        else:
            yield text, Schedule.parse(nodes_schedules.NAMED[name].get(text, text))


def trial(system, name):
    schedules = list(choose_schedules(name))
    datastore = DATASTORES[name](system)
    limits = MemoryLimits()
    nodes_volumes.make_fillable_the_default()
    datastore.deploy()
    wait("the datastore has started", PATIENCE, datastore.check_whole, startup=True)
    clients = Clients(system, datastore.item)

    failed = []
    for title, schedule in schedules:
        say(f"=== {name}, {title}: {schedule}")
        run = Run(datastore, clients, schedule)
        run.prepare()
        run.strike()
        run.check_writes()
        run.check_backup()
        run.check(not limits.killed, f"these containers have exceeded their memory: {', '.join(limits.killed) or 'none'}")
        limits.killed.clear()
        failed += [f"{title} ({schedule}): {problem}" for problem in run.problems]
        run.clean_up()
    expect(not failed, f"all {len(schedules)} schedules keep the promises", "\n".join(failed))
