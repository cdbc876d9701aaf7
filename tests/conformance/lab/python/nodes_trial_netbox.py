"""NetBox runs unchanged under CloudNativePG, hands out each address once, and survives the loss of a zone."""
import concurrent.futures
import secrets

import nodes_applications
import nodes_faults
import nodes_operator
from nodes_applications import Client, Ingress
from nodes_system import PATIENCE, System, expect
from postgres import Failure, wait

ADDRESSES = 200
CREATE_TOKEN = """
from users.models import Token, User
token = Token(user=User.objects.create_superuser("admin"))
token.save()
print(f"Bearer nbt_{token.key}.{token.token}")
"""


def log_in(system: System, ingress: Ingress) -> None:
    wait("the login page answers", PATIENCE, lambda: "NetBox" in ingress.request("/login/").text)
    expect(ingress.request("/static/netbox.css").text, "its style sheet is served")
    printed = system.kubectl("exec", "deployment/web", "--", "netbox", "shell", "--no-imports", "--command", CREATE_TOKEN)
    ingress.headers["Authorization"] = printed.splitlines()[-1]


def allocate_addresses(system: System, ingress: Ingress) -> None:
    """NetBox guards the next free address with an advisory lock, which a transaction pool would strand."""
    prefix = ingress.request("/api/ipam/prefixes/", {"prefix": "10.0.0.0/22"}).json()["id"]

    def allocate(_: int) -> str:
        return ingress.request(f"/api/ipam/prefixes/{prefix}/available-ips/", {}).json()["address"]

    with concurrent.futures.ThreadPoolExecutor(8) as threads:
        addresses = set(threads.map(allocate, range(ADDRESSES)))
    expect(len(addresses) == ADDRESSES, f"{ADDRESSES} requests, eight at a time, get different addresses", len(addresses))
    # A worker takes locks too, for as long as one of its jobs runs.
    wait("no advisory lock is left", 60, lambda: has_no_lock(system))


def has_no_lock(system: System) -> bool:
    query = "SELECT classid, objid, state, query FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE locktype = 'advisory'"
    if locks := nodes_operator.sql(system, query):
        raise Failure(locks)
    return True


def run_job(ingress: Ingress) -> None:
    """A worker copies the files of a data source into the database."""
    fields = {"name": secrets.token_hex(4), "type": "local", "source_url": "file:///opt/netbox/conf"}
    source = f"/api/core/data-sources/{ingress.request('/api/core/data-sources/', fields).json()['id']}/"
    ingress.request(f"{source}sync/", {})

    def has_finished() -> bool:
        found = ingress.request(source).json()
        if found["status"]["value"] != "completed":
            raise Failure(found["status"])
        return found["file_count"] > 0

    wait("a worker finishes a job", PATIENCE, has_finished)


def trial(system: System) -> None:
    nodes_applications.prepare(system, "netbox")
    nodes_operator.install()
    nodes_operator.provide_images(system)
    nodes_applications.release(system)
    nodes_operator.wait_until_protected(system)

    primary = nodes_operator.cluster(system)["status"]["currentPrimary"]
    node = system.kubectl("get", "pod", primary, "--output=jsonpath={.spec.nodeName}")
    ingress = Ingress(system, nodes_applications.another_node(node))
    log_in(system, ingress)
    allocate_addresses(system, ingress)
    run_job(ingress)
    nodes_faults.run_job(system, "redis-tasks-backup")

    def create_tenant(name: str, timeout: float) -> str:
        return ingress.request("/api/tenancy/tenants/", {"name": name, "slug": name}, timeout).json()["slug"]

    client = Client(create_tenant)
    nodes_applications.lose_zone(system, node, client, meanwhile=lambda: run_job(ingress))
    nodes_applications.expect_no_loss(client, nodes_operator.sql(system, "SELECT slug FROM tenancy_tenant"))
    run_job(ingress)
    nodes_applications.expect_no_difference(system)
