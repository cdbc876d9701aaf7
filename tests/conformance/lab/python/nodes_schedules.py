"""The schedules of the trial `pairs`. A schedule is a line of text, so that a seed's schedule can be kept or edited.

    power:primary 8 store-hangs 60

The first event starts, the second one follows after 8 s, and both last for 60 s more.

    python3 -m nodes_schedules DATASTORE SEED...   prints the schedules of these seeds
"""
import dataclasses
import random
import sys

INSTANCE_FAULTS = ("kill", "delete", "lose-volume", "fill-volume", "power", "partition")
SERVICE_FAULTS = tuple(f"{service}-{manner}" for service in ("store", "dns", "api") for manner in ("refuses", "hangs"))
WORK = ("backup", "roll")
RESHARDINGS = ("add-shard", "remove-shard")
NODE_FAULTS = ("power", "partition")

SEEDS = {name: range(1, 6) for name in ("patroni", "operator", "redis", "valkey", "sentinel")}
# Each of these has found a fault.
NAMED = {
    "patroni": {
        "failover without the store": "store-hangs 5 power:primary 60",
        "neither the API nor DNS": "api-refuses 8 dns-refuses 43",
    },
    "operator": {
        "drain without the store": "store-hangs 5 delete:primary 60",
    },
    "redis": {
        "power cut during a resharding": "remove-shard 2 power:primary 30",
        "power cut while a shard is added": "add-shard 2 power:primary 20",
        "lost volume": "store-refuses 5 lose-volume:primary 20",
    },
    "valkey": {
        "restarted replica without its primary": "fill-volume:standby 10 lose-volume:primary 25",
    },
    "sentinel": {},
}


@dataclasses.dataclass
class Schedule:
    first: str
    delay: int
    second: str
    duration: int

    @classmethod
    def parse(cls, text):
        first, delay, second, duration = text.split()
        return cls(first, int(delay), second, int(duration))

    def __str__(self):
        return f"{self.first} {self.delay} {self.second} {self.duration}"


def kinds(datastore):
    return INSTANCE_FAULTS + SERVICE_FAULTS + WORK + (RESHARDINGS if datastore in ("redis", "valkey") else ())


def can_follow(first, second):
    is_same_service = first in SERVICE_FAULTS and first.split("-")[0] == second.split("-")[0]
    if first == second or is_same_service or {first, second} == set(NODE_FAULTS) or second in WORK + RESHARDINGS:
        return False
    # A pod can only be deleted while the API server reaches its node.
    return second not in ("delete", "lose-volume") or not first.startswith(("api-", *NODE_FAULTS))


def draw(datastore, seed):
    chance = random.Random(f"{datastore} {seed}")
    # Most faults of a service show only together with the fault of an instance, so these are twice as likely.
    choices = kinds(datastore) + INSTANCE_FAULTS
    while not can_follow(*(pair := chance.sample(choices, 2))):
        pass

    first, second = (f"{kind}:{chance.choice(('primary', 'primary', 'standby'))}" if kind in INSTANCE_FAULTS else kind for kind in pair)
    # A backup of so little data takes only seconds.
    delay = chance.randint(0, 2) if first == "backup" else chance.randint(2, 20)
    return Schedule(first, delay, second, chance.randint(20, 75))


def unused_kinds():
    """The kinds of event that a full run leaves out."""
    schedules = [draw(datastore, seed) for datastore, seeds in SEEDS.items() for seed in seeds]
    schedules += [Schedule.parse(text) for named in NAMED.values() for text in named.values()]
    return set(kinds("redis")) - {event.partition(":")[0] for schedule in schedules for event in (schedule.first, schedule.second)}


if __name__ == "__main__":
    for seed in sys.argv[2:]:
        print(seed, draw(sys.argv[1], seed))
