"""The scenarios of tests/conformance/pruning, and what kustomize-controller does in each."""

import dataclasses
import enum
from collections.abc import Iterator

from pruning_flux import Manifest

# The new content of some files. None removes a file.
Edit = dict[str, Manifest | None]

# Nothing contacts this address. It tells hagen that the GitRepository is the checkout.
REMOTE = "https://git.example.com/team/own.git"
CLAIMS = "/api/v1/namespaces/{}/persistentvolumeclaims"
DATABASES = "/apis/postgresql.cnpg.io/v1/namespaces/{}/clusters"


class Fate(enum.StrEnum):
    KEPT = "kept"
    REPLACED = "replaced"
    DELETED = "deleted"


@dataclasses.dataclass
class Scenario:
    name: str
    # The commits that were merged and deployed earlier.
    history: list[Edit]
    # The pull request that the gate sees.
    change: Edit
    # What becomes of the object `data`, by the Kustomization that reconciles the change first.
    fates: dict[str, Fate]
    collection: str = CLAIMS
    # Annotations that somebody gives the live object before the change.
    live_annotations: dict[str, str] = dataclasses.field(default_factory=dict)
    # A commit that follows the change.
    later: Edit = dataclasses.field(default_factory=dict)
    # Part of the error with which a Kustomization ends. Without it, all must be ready.
    error: str = ""
    # The annotation `note` of the live object at the end.
    note: str | None = None
    # Why the gate may give either answer.
    unjudged: str = ""


def flux_keys(**values: str) -> dict[str, str]:
    return {f"kustomize.toolkit.fluxcd.io/{key}": value for key, value in values.items()}


def manifest(api_version: str, kind: str, name: str, annotations: dict[str, str] | None = None, **body: object) -> Manifest:
    metadata: Manifest = {"name": name}
    if annotations:
        metadata["annotations"] = annotations
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **body}


def kustomization(name: str, annotations: dict[str, str] | None = None, **fields: object) -> Manifest:
    spec = {"interval": "1h", "path": f"./{name}", "prune": True, "sourceRef": {"kind": "GitRepository", "name": "own"}}
    return manifest("kustomize.toolkit.fluxcd.io/v1", "Kustomization", name, annotations, spec=spec | fields)


def claim(annotations: dict[str, str] | None = None, size: str = "2Gi", **fields: object) -> Manifest:
    spec = {"accessModes": ["ReadWriteOnce"], "storageClassName": "standard", "resources": {"requests": {"storage": size}}}
    return manifest("v1", "PersistentVolumeClaim", "data", annotations, spec=spec | fields)


def database(annotations: dict[str, str] | None = None, **fields: object) -> Manifest:
    spec = {"instances": 3, "imageName": "ghcr.io/cloudnative-pg/postgresql:17.6", "storage": {"size": "2Gi"}}
    return manifest("postgresql.cnpg.io/v1", "Cluster", "data", annotations, spec=spec | fields)


def application(name: str, **fields: object) -> Edit:
    """The ConfigMap keeps the directory in git when the data leaves it."""
    return {f"root/{name}.yaml": kustomization(name, **fields), f"{name}/settings.yaml": manifest("v1", "ConfigMap", name)}


def deployed(data: Manifest, **fields: object) -> Edit:
    """The Kustomization `a` has these fields, and deploys the data."""
    return application("a", **fields) | {"a/data.yaml": data}


def always(fate: Fate) -> dict[str, Fate]:
    """For a scenario in which the order does not matter."""
    return {"root": fate}


# Every repository starts with these, and they manage themselves as after `flux bootstrap`.
SOURCE = manifest("source.toolkit.fluxcd.io/v1", "GitRepository", "own", spec={"interval": "1h", "url": REMOTE, "ref": {"branch": "main"}})
ROOT = kustomization("root")
BOOTSTRAP: Edit = {"root/source.yaml": SOURCE, "root/root.yaml": ROOT}

NO_PRUNE = flux_keys(prune="disabled")
FORCE = flux_keys(force="enabled")
REMOVAL: Edit = {"a/data.yaml": None}
SKIPS = {
    "reconcile: disabled": flux_keys(reconcile="disabled"),
    "ssa: Ignore": flux_keys(ssa="Ignore"),
    "ssa: IfNotPresent": flux_keys(ssa="IfNotPresent"),
}
# Admission policies of the lab refuse a Cluster with such a description: the operations, and the reason that they give.
REFUSED_DESCRIPTIONS = {
    "invalid": (["CREATE", "UPDATE"], "Invalid"),
    "invalid-update": (["UPDATE"], "Invalid"),
    "forbidden": (["CREATE", "UPDATE"], "Forbidden"),
}
NOT_IN_FILES = "the files do not show the cause"
NOT_APPLIED = "the object stays, but the change does not take effect"


def moves() -> Iterator[Scenario]:
    start = deployed(claim()) | application("b")
    move = REMOVAL | {"b/data.yaml": claim()}
    guarded_move = REMOVAL | {"b/data.yaml": claim(NO_PRUNE)}
    no_pruning = application("a", prune=False)
    yield Scenario("move: no guard", [start], move, {"a": Fate.REPLACED, "b": Fate.KEPT})
    yield Scenario("move: prune: disabled earlier", [start, deployed(claim(NO_PRUNE))], guarded_move, {"a": Fate.KEPT})
    yield Scenario("move: prune: disabled in the same change", [start], guarded_move, {"a": Fate.REPLACED})
    yield Scenario("move: prune: false earlier", [start, no_pruning], move, {"a": Fate.KEPT})
    yield Scenario("move: prune: false in the same change", [start], move | no_pruning, {"a": Fate.REPLACED, "root": Fate.KEPT})


def renames() -> Iterator[Scenario]:
    def rename(name: str, fate: Fate, child: Manifest, data: Manifest, **parent: object) -> Scenario:
        start: Edit = {"root/parent.yaml": kustomization("parent", **parent), "parent/child.yaml": child, "child/data.yaml": data}
        change: Edit = {"root/parent.yaml": kustomization("renamed", path="./parent", **parent)}
        return Scenario(f"renamed parent: {name}", [start], change, always(fate))

    child = kustomization("child")
    yield rename("no guard", Fate.REPLACED, child, claim())
    yield rename("prune: false on the parent", Fate.KEPT, child, claim(), prune=False)
    yield rename("deletionPolicy: Orphan on the parent", Fate.KEPT, child, claim(), deletionPolicy="Orphan")
    yield rename("prune: false and deletionPolicy: Delete on the parent", Fate.REPLACED, child, claim(), prune=False, deletionPolicy="Delete")
    yield rename("prune: disabled on the child", Fate.KEPT, kustomization("child", NO_PRUNE), claim())
    yield rename("prune: false on the child", Fate.KEPT, kustomization("child", prune=False), claim())
    yield rename("deletionPolicy: Orphan on the child", Fate.KEPT, kustomization("child", deletionPolicy="Orphan"), claim())
    yield rename("prune: disabled on the PVC", Fate.KEPT, child, claim(NO_PRUNE))


def removals() -> Iterator[Scenario]:
    start = deployed(claim())
    yield Scenario("removal: no guard", [start], REMOVAL, always(Fate.DELETED))
    yield Scenario("removal: prune: disabled earlier", [start, deployed(claim(NO_PRUNE))], REMOVAL, always(Fate.KEPT))

    labelled = claim()
    labelled["metadata"]["labels"] = flux_keys(prune="Disabled")
    yield Scenario("removal: the label prune: Disabled earlier", [start, deployed(labelled)], REMOVAL, always(Fate.KEPT))

    # Pruning reads the live object, but the controller does not apply a file with such an annotation. So a guard beside it is lost too.
    for name, skip in SKIPS.items():
        yield Scenario(f"removal: {name} earlier", [start, deployed(claim(skip))], REMOVAL, always(Fate.DELETED))
        yield Scenario(f"removal: {name} and prune: disabled earlier", [start, deployed(claim(skip | NO_PRUNE))], REMOVAL, always(Fate.DELETED))
    for name in "reconcile: disabled", "ssa: Ignore":
        history = [start, deployed(claim(SKIPS[name]))]
        yield Scenario(f"removal: {name} also on the live object", history, REMOVAL, always(Fate.KEPT), live_annotations=SKIPS[name], unjudged=NOT_IN_FILES)

    once = SKIPS["ssa: IfNotPresent"]
    yield Scenario("removal: ssa: IfNotPresent from the start", [deployed(claim(once))], REMOVAL, always(Fate.DELETED))
    yield Scenario(
        "removal: ssa: IfNotPresent and prune: disabled from the start", [deployed(claim(once | NO_PRUNE))], REMOVAL, always(Fate.KEPT), unjudged=NOT_IN_FILES
    )


def suspensions() -> Iterator[Scenario]:
    start = deployed(claim())
    suspend = application("a", suspend=True)
    resume = application("a")
    deletion = REMOVAL | {"root/a.yaml": None, "a/settings.yaml": None}
    yield Scenario("suspend: deleted without it", [start], deletion, always(Fate.DELETED))
    yield Scenario("suspend: deleted", [start, suspend], deletion, always(Fate.KEPT))
    yield Scenario("suspend: deleted with deletionPolicy: Delete", [start, application("a", suspend=True, deletionPolicy="Delete")], deletion, always(Fate.KEPT))
    yield Scenario("suspend: a PVC leaves", [start, suspend], REMOVAL, always(Fate.KEPT), unjudged="the loss only waits for the next scenario")
    yield Scenario("suspend: a PVC leaves, then resumed", [start, suspend], REMOVAL, always(Fate.DELETED), later=resume)
    guard: Edit = {"a/data.yaml": claim(NO_PRUNE)}
    yield Scenario("suspend: a PVC gets prune: disabled, leaves, then resumed", [start, suspend, guard], REMOVAL, always(Fate.DELETED), later=resume)


def forced_changes() -> Iterator[Scenario]:
    """Each way to force, with each kind of refusal."""
    ways: dict[str, tuple[Manifest, dict[str, str]]] = {
        "force: true": ({"force": True}, {}),
        "force: true and prune: disabled": ({"force": True}, NO_PRUNE),
        "force: true and force: disabled": ({"force": True}, flux_keys(force="disabled")),
        "force: enabled": ({}, FORCE),
        "force: enabled and prune: disabled": ({}, FORCE | NO_PRUNE),
    }
    for way, (fields, annotations) in ways.items():
        start = deployed(claim(annotations), **fields)
        yield Scenario(f"{way}: a PVC's class", [start], {"a/data.yaml": claim(annotations, storageClassName="fast")}, always(Fate.REPLACED))

        history = [deployed(database(annotations), **fields)]
        schema: Edit = {"a/data.yaml": database(annotations, logLevel="verbose")}
        rule: Edit = {"a/data.yaml": database(annotations, bootstrap={"initdb": {"icuLocale": "en", "localeProvider": "libc"}})}
        policy: Edit = {"a/data.yaml": database(annotations, description="invalid")}
        deleted = always(Fate.DELETED)
        yield Scenario(f"{way}: a Cluster against its schema", history, schema, deleted, DATABASES, error="Unsupported value")
        yield Scenario(f"{way}: a Cluster against a CEL rule", history, rule, deleted, DATABASES, error="icuLocale is only available")
        yield Scenario(f"{way}: a Cluster against a policy", history, policy, deleted, DATABASES, error="denied request")


def limits_of_force() -> Iterator[Scenario]:
    kept = always(Fate.KEPT)
    replaced = always(Fate.REPLACED)
    plain = deployed(claim())
    forced = deployed(claim(), force=True)
    other_class = claim(storageClassName="fast")
    immutable = "spec is immutable"
    yield Scenario("force: absent, a PVC's class", [plain], deployed(other_class), kept, error=immutable, unjudged=NOT_APPLIED)
    yield Scenario("force: true added with a PVC's class", [plain], deployed(other_class, force=True), replaced)
    yield Scenario("force: true removed with a PVC's class", [forced], deployed(other_class), {"a": Fate.REPLACED})
    yield Scenario("force: enabled added with a PVC's class", [plain], deployed(claim(FORCE, storageClassName="fast")), replaced)
    yield Scenario("force: enabled removed with a PVC's class", [deployed(claim(FORCE))], deployed(other_class), replaced)
    yield Scenario("force: true: a PVC shrinks", [forced], {"a/data.yaml": claim(size="1Gi")}, replaced)
    yield Scenario("force: true: a PVC grows against its class", [forced], {"a/data.yaml": claim(size="3Gi")}, kept, error="Forbidden", unjudged=NOT_APPLIED)
    yield Scenario("force: true: a PVC's annotation", [forced], {"a/data.yaml": claim({"note": "new"})}, kept, note="new")
    for name, skip in SKIPS.items():
        yield Scenario(f"force: true and {name}: a PVC's class", [forced], {"a/data.yaml": claim(skip, storageClassName="fast")}, kept, unjudged=NOT_APPLIED)

    def describe(name: str, description: str, fate: Fate, error: str = "") -> Scenario:
        change: Edit = {"a/data.yaml": database(description=description)}
        return Scenario(f"force: true: {name}", [deployed(database(), force=True)], change, always(fate), DATABASES, error=error, unjudged=NOT_IN_FILES)

    yield describe("a Cluster that no policy refuses", "valid", Fate.KEPT)
    yield describe("a Cluster against a policy for updates", "invalid-update", Fate.REPLACED)
    yield describe("a Cluster against a policy that says Forbidden", "forbidden", Fate.KEPT, "denied request")
    yield Scenario(
        "force: absent, a Cluster against its schema",
        [deployed(database())],
        deployed(database(logLevel="verbose")),
        kept,
        DATABASES,
        error="Unsupported value",
        unjudged=NOT_APPLIED,
    )


def substitutions() -> Iterator[Scenario]:
    def substitute(name: str, text: str, result: str | None, **fields: object) -> Scenario:
        """Without a result, the build must fail."""
        return Scenario(
            f"substitution: {text} {name}",
            [deployed(claim({"note": "old"}), **fields)],
            {"a/data.yaml": claim({"note": f"a-{text}-z"})},
            always(Fate.KEPT),
            error='variable not set (strict mode): "NAME"' if result is None else "",
            note="old" if result is None else f"a-{result}-z",
            unjudged="no object is at stake",
        )

    other = {"substitute": {"OTHER": "value"}}
    yield substitute("with its value", "${NAME}", "value", postBuild={"substitute": {"NAME": "value"}})
    yield substitute("with another variable", "${NAME}", None, postBuild=other)
    yield substitute("with another variable", "${NAME:=x}", "x", postBuild=other)
    yield substitute("with another variable", "${NAME:-x}", "x", postBuild=other)
    yield substitute("with another variable", "$NAME", "$NAME", postBuild=other)
    yield substitute("with another variable", "$${NAME}", "${NAME}", postBuild=other)
    for text in "${NAME}", "${NAME:=x}", "$${NAME}":
        yield substitute("without postBuild", text, text)
        yield substitute("with an empty postBuild", text, text, postBuild={})
    absent = {"substituteFrom": [{"kind": "ConfigMap", "name": "absent", "optional": True}]}
    yield substitute("with an absent optional ConfigMap", "${NAME}", "${NAME}", postBuild=absent)
    yield substitute("with substituteStrategy: Always", "${NAME}", None, postBuild={"substituteStrategy": "Always"})


SCENARIOS = [*moves(), *renames(), *removals(), *suspensions(), *forced_changes(), *limits_of_force(), *substitutions()]
