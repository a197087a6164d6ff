"""Stops and resumes generated procedures in shell habits, and judges by the hosts' own log."""
import argparse
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

from incident import Incident


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=lambda path: Path(path).resolve())
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--count", type=int, default=1, help="a single procedure is shown with its transcript")
    parser.add_argument("--terminal", action="store_true", help="answer the prompts of a plain `opshost resume RUN`")
    parser.add_argument("--min-share", type=int, default=0, metavar="PERCENT",
                        help="of the stops without a due question, so many must end with the first command")
    parser.add_argument("--max-commands", type=int, help="more commands for one stop, or a refused one, are a fault")
    return parser.parse_args()


def play(options, seed):
    with tempfile.TemporaryDirectory() as folder:
        incident = Incident(options.binary, Path(folder), seed, options.terminal)
        incident.play()
    if options.max_commands and any(stop.commands > options.max_commands or stop.refused for stop in incident.stops):
        incident.faults.append("too many commands")
    return incident


def report_share(title, stops):
    direct = sum(stop.is_over and stop.commands <= 1 for stop in stops)
    share = 100 * direct // len(stops) if stops else 100
    print(f"{title}: {direct} of {len(stops)} ({share}%)")
    return share


def report(incidents):
    """Returns the share for --min-share."""
    def seeds_with(condition):
        return [incident.seed for incident in incidents if any(map(condition, incident.stops))][:20]

    print(f"{len(incidents)} procedures, {sum(bool(incident.faults) for incident in incidents)} with a fault")
    seeds = defaultdict(set)
    for incident in incidents:
        for fault in incident.faults:
            seeds[fault].add(incident.seed)
    for fault in sorted(seeds):
        print(f"  {fault}: {len(seeds[fault])}, seeds {sorted(seeds[fault])}")
    stops = [stop for incident in incidents for stop in incident.stops]
    report_share("stops that ended with the first command", stops)
    share = report_share("  without a due question", [stop for stop in stops if not stop.is_question_due])
    most = max((stop.commands for stop in stops if stop.is_over), default=0)
    print(f"most commands to end a stop: {most}, seeds", seeds_with(lambda one: one.is_over and one.commands == most))
    print(f"refused commands: {sum(stop.refused for stop in stops)}, seeds", seeds_with(lambda one: one.refused))
    return share


def main():
    options = parse_options()
    incidents = [play(options, seed) for seed in range(options.seed, options.seed + options.count)]
    faulty = [incident for incident in incidents if incident.faults]
    for incident in incidents if options.count == 1 else faulty[:1]:
        print(*incident.transcript, sep="\n")
        print(f"\nTo repeat: python3 -B {sys.argv[0]} {options.binary} --seed {incident.seed}"
              + " --terminal" * options.terminal)
    return 1 if report(incidents) < options.min_share or faulty else 0


if __name__ == "__main__":
    sys.exit(main())
