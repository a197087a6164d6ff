"""Runs the seeds of a fault test, and reports them."""
import os
import sys
import tempfile
import time
import traceback
from collections import Counter
from pathlib import Path

from .trial import Trial, Violation


def parse_seeds(text):
    """"7", "1-50", "3,9-12" """
    ranges = [[int(end) for end in part.split("-")] for part in text.split(",")]
    return [seed for ends in ranges for seed in range(ends[0], ends[-1] + 1)]


def passes(name, scenario, seed, lengths, counts):
    began, problem = time.monotonic(), None
    with tempfile.TemporaryDirectory(prefix="fault-test.") as folder:
        trial = Trial(seed, Path(folder), lengths, counts)
        try:
            scenario(trial)
        except Violation as violation:
            problem = f"VIOLATION: {violation}"
        except Exception:
            problem = "ERROR of the test:\n" + traceback.format_exc()
        finally:
            trial.heal()
    if problem or os.environ.get("FAULT_TIMELINE"):
        print("\n".join(trial.timeline))
    print(f"{'not ok' if problem else 'ok':6} seed {seed}, {name}, {time.monotonic() - began:.1f} s:",
          "; ".join(trial.summary + (trial.faults or ["no fault"])), flush=True)
    if problem:
        print(problem, flush=True)
    return not problem


def main(scenarios, turns=None, first=None):
    """Takes the seeds from FAULT_SEEDS or the first argument. FAULT_TIMELINE=yes also prints the timeline of a good seed.

    Seeds take the names in `turns` one after the other; by default each scenario once. Each first runs without a fault, to
    count the events of its procedures. `first` names fewer scenarios for that, which together run all procedures.
    """
    seeds = parse_seeds(os.environ.get("FAULT_SEEDS") or sys.argv[1])
    names, lengths, counts = turns or list(scenarios), {}, Counter()
    chosen = {seed: names[seed % len(names)] for seed in seeds}
    if first is not None:
        lengths = dict.fromkeys(scenarios, {})
    for name in dict.fromkeys(chosen.values()) if first is None else first:
        if not passes(name, scenarios[name], 0, lengths.setdefault(name, {}), counts):
            sys.exit(f"{name} fails without a fault")
    failed = [seed for seed, name in chosen.items() if seed and not passes(name, scenarios[name], seed, lengths[name], counts)]
    print(f"{len(seeds)} seeds, {len(failed)} failed" + "".join(f"; {what}: {number}" for what, number in sorted(counts.items())))
    if failed:
        sys.exit("to repeat them: FAULT_SEEDS=" + ",".join(map(str, failed)))
