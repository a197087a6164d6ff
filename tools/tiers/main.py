"""Keeps tests/costs.tsv, which gives each test its tier and its cost.

  check         fails if a test has no row, a row has no test, or a tier exceeds its budget; make lint runs this
  record        after tests have passed here: adds the rows of new tests, replaces estimates, drops deleted tests
  record NAME   also replaces the measured costs of the tests that match this pattern, such as 'cli.plan.*'
  balance       moves tests out of the shards that exceed their budget; all others keep their shard
  groups TIER   prints the lab groups that the tests of this tier need
"""
import argparse
import fnmatch
import pathlib
import sys

import ctest
from budget import SHARD_MINUTES, Schedule
from ledger import Ledger, Row

SOURCE = pathlib.Path(__file__).resolve().parents[2]


def stale_names(schedule: Schedule) -> list[str]:
    return [name for name in schedule.ledger.rows if name not in schedule.tests and not name.startswith("step.")]


def wrong_rows(schedule: Schedule) -> list[str]:
    problems = [f"{name} is no test any more; run tools/costs record" for name in stale_names(schedule)]
    for name, test in schedule.tests.items():
        row = schedule.ledger.rows.get(name)
        if not row:
            problems.append(f"{name} has no row; run the test with tools/run-tests, then tools/costs record")
        elif (row.tier == "on-demand") != (name == test.lab_start):
            problems.append(f"{name} has the tier {row.tier}; the starts of labs, and no other tests, have on-demand")
        elif row.tier in ("portable", "test", "ci") and "sanitized" in test.labels:
            problems.append(f"{name} needs the sanitized build, which the tier {row.tier} lacks; give it a shard")
        elif row.tier in ("portable", "test") and {"servers", "bindings_tests"} & set(test.labels):
            problems.append(f"{name} needs a lab or bindings_tests, which make test lacks; give it the tier ci")
        elif row.tier == "portable" and "host_tests" in test.labels:
            problems.append(f"{name} needs the compiler, so it is not portable; give it the tier test")
    return problems


def check(schedule: Schedule) -> list[str]:
    problems = wrong_rows(schedule)
    if problems:
        return problems
    print(f"{'tier':10} tests  estimated  minutes on the slow machine")
    for name, rows, minutes, budget in schedule.tiers():
        tests = [row for row in rows if row.name in schedule.tests]
        estimated = sum(row.origin == "estimated" for row in tests)
        print(f"{name:10} {len(tests):5} {estimated:10}  {minutes:.1f} of {budget}")
        if minutes > budget:
            advice = "run tools/costs balance" if name.startswith("shard-") else "move tests to a slower tier"
            problems.append(f"{name} takes {minutes:.1f} minutes, and its budget is {budget}; {advice}")
    return problems


def estimate(schedule: Schedule, name: str) -> tuple[float, float] | None:
    """A repetition with another version, a sanitizer or all cases costs at least what the test itself costs."""
    if name == schedule.tests[name].lab_start:
        return 0, 10
    original = schedule.ledger.rows.get(name.rpartition(".")[0])
    is_repetition = {"version", "sanitized", "exhaustive"} & set(schedule.tests[name].labels)
    return (original.cpu, original.wall) if original and is_repetition else None


def record(schedule: Schedule, costs: dict[str, tuple[float, float]], pattern: str) -> list[str]:
    rows = schedule.ledger.rows
    for name in stale_names(schedule):
        del rows[name]
    new_long_tests = []
    for name, test in sorted(schedule.tests.items()):
        if name not in rows and (cost := costs.get(name) or estimate(schedule, name)):
            rows[name] = Row(name, "on-demand" if name == test.lab_start else "ci", *cost, "estimated")
            if "long" in test.labels and name != test.lab_start:
                new_long_tests.append(rows[name])
        if name in costs and (rows[name].origin == "estimated" or fnmatch.fnmatchcase(name, pattern)):
            rows[name].cpu, rows[name].wall = costs[name]
            rows[name].origin = "measured"
    for row in new_long_tests:
        row.tier = schedule.best_shard(row)
    schedule.ledger.save()
    return check(schedule)


def balance(schedule: Schedule) -> list[str]:
    problems = wrong_rows(schedule)
    if problems:
        return problems
    for shard in schedule.ledger.shards():
        rows = schedule.ledger.of_tier(shard)
        while len(rows) > 1 and schedule.minutes(rows) > SHARD_MINUTES:
            moved = min(rows, key=lambda row: schedule.minutes([other for other in rows if other is not row]))
            moved.tier = schedule.best_shard(moved)
            rows.remove(moved)
            print(f"{moved.name}: from {shard} to {moved.tier}")
    schedule.ledger.save()
    return check(schedule)


def lab_groups(tests: dict[str, ctest.Test], tier: str) -> list[str]:
    starts = {test.lab_start for test in tests.values() if f"tier-{tier}" in test.labels and test.lab_start}
    return sorted({group for start in starts for group in tests[start].lab_groups})


def main() -> None:
    parser = argparse.ArgumentParser("tools/costs", description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("command", choices=["check", "record", "balance", "groups"])
    parser.add_argument("argument", nargs="?", default="")
    parser.add_argument("--build", type=pathlib.Path, default=SOURCE / "build/release")
    parser.add_argument("--ledger", type=pathlib.Path, default=SOURCE / "tests/costs.tsv")
    options = parser.parse_args()
    if not (options.build / "tests/CTestTestfile.cmake").exists():
        sys.exit(f"tools/costs: {options.build} has no list of tests; run make first")
    schedule = Schedule(Ledger(options.ledger), ctest.tests_of(options.build))
    if options.command == "groups":
        print(*lab_groups(schedule.tests, options.argument))
        return
    if options.command == "record":
        problems = record(schedule, ctest.costs_in(options.build / "costs.log"), options.argument)
    elif options.command == "balance":
        problems = balance(schedule)
    else:
        problems = check(schedule)
    if problems:
        sys.exit("\n".join(f"{options.ledger.name}: {problem}" for problem in problems))


if __name__ == "__main__":
    main()
