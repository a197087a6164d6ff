"""The budgets of the tiers, and their durations as the ledger predicts them. Nothing here reads a clock."""
import collections

from ctest import Test
from ledger import Ledger, Row

CORES = 2
PARALLEL_TESTS = 4  # tools/run-tests, on those cores
# The budgets are for a machine that takes this many times as long as the one of the ledger.
SLOW_MACHINE = 1.75
TEST_MINUTES = 6
CI_MINUTES = 55
SHARD_MINUTES = 30


class Schedule:
    def __init__(self, ledger: Ledger, tests: dict[str, Test]) -> None:
        self.ledger = ledger
        self.tests = tests

    def _seconds_of_ctest(self, rows: list[Row]) -> float:
        """One run of ctest is limited by its cores, by its parallel tests, or by the longest queue for a lab."""
        lab_starts = {self.tests[row.name].lab_start for row in rows} - {None}
        together = [row for row in rows if not self.tests[row.name].runs_alone]
        together += [self.ledger.rows[name] for name in lab_starts]
        queues: dict[str, float] = collections.defaultdict(float)
        for row in together:
            queues[self.tests[row.name].queue or row.name] += row.wall
        alone = sum(row.wall for row in rows if self.tests[row.name].runs_alone)
        slot_seconds = sum(row.wall * self.tests[row.name].slots for row in together)
        return alone + max(sum(row.cpu for row in together) / CORES, slot_seconds / PARALLEL_TESTS, *queues.values())

    def minutes(self, rows: list[Row]) -> float:
        """On the slow machine. Steps run one after the other, and whole sites after the other tests."""
        steps = [row for row in rows if row.name not in self.tests]
        tests = [row for row in rows if row.name in self.tests]
        if any("sanitized" in self.tests[row.name].labels for row in tests):
            steps.append(self.ledger.rows["step.build_asan"])
        sites = [row for row in tests if "site" in self.tests[row.name].labels]
        others = [row for row in tests if "site" not in self.tests[row.name].labels]
        seconds = sum(row.wall for row in steps) + self._seconds_of_ctest(others) + self._seconds_of_ctest(sites)
        return seconds * SLOW_MACHINE / 60

    def tiers(self) -> list[tuple[str, list[Row], float, int]]:
        """The name of each tier, its rows, its minutes and its budget."""
        quick = self.ledger.of_tier("portable", "test")
        further = self.ledger.of_tier("ci")
        in_labs = [row for row in further if row.name in self.tests and self.tests[row.name].lab_start]
        outside = [row for row in further if row not in in_labs]
        tiers = [("make test", quick, self.minutes(quick), TEST_MINUTES),
                 (".ci/run", quick + further, sum(map(self.minutes, (quick, outside, in_labs))), CI_MINUTES)]
        for shard in self.ledger.shards():
            rows = self.ledger.of_tier(shard)
            tiers.append((shard, rows, self.minutes(rows), SHARD_MINUTES))
        return tiers

    def best_shard(self, row: Row) -> str:
        """Of the shards with room for the test, the one that it prolongs least; a new one if none has room."""
        shards = self.ledger.shards()
        growth = {}
        for shard in shards:
            rows = [other for other in self.ledger.of_tier(shard) if other is not row]
            minutes = self.minutes(rows + [row])
            if minutes <= SHARD_MINUTES:
                growth[shard] = (round(minutes - self.minutes(rows), 3), minutes)
        return min(growth, key=growth.__getitem__, default=f"shard-{len(shards) + 1}")
