"""What ctest knows of the tests of a build, and what its logs say that they have cost."""
import dataclasses
import json
import pathlib
import re
import subprocess


@dataclasses.dataclass
class Test:
    labels: list[str]
    lab_start: str | None  # the test that starts its lab
    lab_groups: list[str]
    queue: str | None  # tests of one queue run one at a time
    runs_alone: bool
    slots: int  # how many of ctest's parallel jobs it takes


def _test_of(entry: dict) -> Test:
    properties = {item["name"]: item["value"] for item in entry["properties"]}
    lab = (properties.get("FIXTURES_REQUIRED") or properties.get("FIXTURES_SETUP") or [None])[0]
    queue = lab or properties.get("RESOURCE_LOCK", [None])[0]
    # One Kubernetes ends before the next one starts (cmake/TestRules.cmake).
    if lab and "k8s" in lab:
        queue = "k8s"
    groups = [word for word in entry["command"][2:] if not word.isdigit()] if "FIXTURES_SETUP" in properties else []
    return Test(properties.get("LABELS", []), lab and lab + ".up", groups, queue, properties.get("RUN_SERIAL", False),
                properties.get("PROCESSORS", 1))


def tests_of(build: pathlib.Path) -> dict[str, Test]:
    """By name. Without the linters, which the ledger has as one step, and without the ends of labs."""
    # In the subdirectory: even a listing replaces the log of a ctest that is running in the same directory.
    listing = subprocess.run(["ctest", "--show-only=json-v1"], cwd=build / "tests", check=True, stdout=subprocess.PIPE)
    return {entry["name"]: _test_of(entry) for entry in json.loads(listing.stdout)["tests"]
            if not re.fullmatch(r"lint\..*|lab\..*\.down", entry["name"])}


def costs_in(log: pathlib.Path) -> dict[str, tuple[float, float]]:
    """CPU and wall seconds of the last pass of each test. tools/run-tests writes the log."""
    lines = log.read_text().splitlines() if log.exists() else []
    return {name: (float(cpu), float(wall)) for name, cpu, wall in map(str.split, lines)}
