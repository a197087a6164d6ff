"""Reads and writes tests/costs.tsv, whose first lines describe its columns."""
import dataclasses
import pathlib
import re

ROW = re.compile(r"(\S+)\t(portable|test|ci|shard-[1-9]\d*|full|on-demand)\t(\d+(?:\.\d+)?)\t(\d+(?:\.\d+)?)"
                 r"\t(measured|estimated)")


@dataclasses.dataclass
class Row:
    name: str
    tier: str
    cpu: float
    wall: float
    origin: str


class Ledger:
    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        self.comments: list[str] = []
        self.rows: dict[str, Row] = {}
        for number, line in enumerate(path.read_text("utf-8-sig").splitlines(), 1):
            if line.startswith("#"):
                self.comments.append(line)
            elif line.strip():
                self._add(line, f"{path}:{number}")

    def _add(self, line: str, position: str) -> None:
        match = ROW.fullmatch(line)
        if not match:
            raise SystemExit(f"{position}: expected the five columns of the file's first lines, separated by tabs; "
                             f"got {line!r}")
        name, tier, cpu, wall, origin = match.groups()
        if name in self.rows:
            raise SystemExit(f"{position}: {name} has two rows; delete one")
        self.rows[name] = Row(name, tier, float(cpu), float(wall), origin)

    def of_tier(self, *tiers: str) -> list[Row]:
        return [row for row in self.rows.values() if row.tier in tiers]

    def shards(self) -> list[str]:
        names = {row.tier for row in self.rows.values() if row.tier.startswith("shard-")}
        return sorted(names, key=lambda name: int(name.removeprefix("shard-")))

    def save(self) -> None:
        lines = [f"{row.name}\t{row.tier}\t{row.cpu:.1f}\t{row.wall:.1f}\t{row.origin}"
                 for _, row in sorted(self.rows.items())]
        self.path.write_text("\n".join(self.comments + lines) + "\n", "utf-8")
