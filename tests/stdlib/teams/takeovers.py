"""takeovers.py OPSHOST FIRST_SEED COUNT: generated takeovers on the hosts of the lab's group ssh.

A run is killed, frozen or cut off at a seeded record (faulty_link.py). One or two colleagues with their own checkouts
and state directories take it over. Then the first machine comes back. The hosts' own log is the judge.
"""
import collections
import concurrent.futures
import json
import random
import signal
import sys

from team import HOSTS, Wrong, in_new_team, wait_until


class Takeover:
    def __init__(self, seed, team):
        self.team = team
        choose = random.Random(seed)
        self.fault = {"kind": choose.choice(["kill", "freeze", "cut"]),
                      "moment": choose.choice(["sent", "synced", "told"])}
        team.parallel = choose.choice([1, 2])
        # Parallel hosts share their syncs, and the first one has the start of the run.
        self.fault["sync"] = choose.randint(2, 36 if team.parallel == 1 else 18)
        self.colleagues = ["bob", "carol"] if choose.random() < 0.3 else ["bob"]
        self.is_back_early = choose.random() < 0.5
        team.transcript.append(str(self.fault))

    def come_back(self, first):
        (self.team.folder / "back").touch()
        first.send_signal(signal.SIGCONT)

    def take_over(self, first):
        """Returns the number of commands of the winner."""
        team = self.team
        attempts = [team.start(member, "resume", self.id) for member in self.colleagues]
        if self.is_back_early:
            wait_until(lambda: any(record["k"] == "copy" for record in team.records("ops1", self.id))
                       or all(attempt.poll() is not None for attempt in attempts), "the fence")
            self.come_back(first)
        results = [team.end(member, attempt) for member, attempt in zip(self.colleagues, attempts)]
        if all("there is nothing to resume" in output for _, output in results):
            return 1
        # A colleague who comes after a question has stopped the other one takes the run over in turn.
        winners = [member for member, (code, _) in zip(self.colleagues, results) if code in (0, 3)]
        if not winners or [code for code, _ in results].count(0) > 1:
            raise Wrong("not exactly one colleague has won")
        commands, code = 1, min(code for code, _ in results if code in (0, 3))
        while code != 0:
            if code != 3 or commands > len(HOSTS):
                raise Wrong("the run cannot be finished")
            commands += 1
            code, _ = team.run(winners[0], "resume", self.id, "--take-over", "--in-doubt", "retry")
        return commands

    def play(self):
        """Returns the number of commands; 0: the run has ended before its fault."""
        team, faulted = self.team, self.team.folder / "faulted"
        first = team.start("alice", "run", team.script, fault=json.dumps(self.fault))
        try:
            # The link kills the run before it notes the fault.
            wait_until(lambda: faulted.exists() or first.poll() not in (None, -signal.SIGKILL), "the fault")
            if not faulted.exists():
                if team.end("alice", first)[0] != 0:
                    raise Wrong("the run has failed without a fault")
                return 0
            self.id = next((team.folder / "ops1/runs").iterdir()).name
            wait_until(team.is_disconnected, "the run is disconnected")
            commands = self.take_over(first)
            finished = team.log()
            self.come_back(first)
            team.end("alice", first)
        finally:
            (team.folder / "back").touch()
            first.kill()
        self.judge(finished)
        return commands

    def judge(self, finished):
        log, copy = self.team.log(), self.team.records("ops1", self.id)
        if log != finished:
            raise Wrong(f"the first machine has sent {log[len(finished):]} after the takeover")
        for host in HOSTS:
            if log.count(f"{host} migrate") != 1:
                raise Wrong(f"{host} was not migrated once")
            if [line for line in log if line.startswith(host) and "drain" in line][-1] != f"{host} undrain":
                raise Wrong(f"{host} is still drained")
            if (self.team.world / f"{host}.conf").read_text() != "new\n":
                raise Wrong(f"{host} lacks its file")
        if (copy[-1]["k"], copy[-1].get("state")) != ("result", "done"):
            raise Wrong("the copy does not end with the result")


def try_seed(seed):
    return in_new_team(sys.argv[1], f"seed {seed}", lambda team: Takeover(seed, team).play())


def main():
    first, count = int(sys.argv[2]), int(sys.argv[3])
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        results = collections.Counter(pool.map(try_seed, range(first, first + count)))
    takeovers = count - results[0]
    print(f"{takeovers} takeovers of {count} seeds: {results['wrong']} wrong, {results[1]} with one command")
    return results["wrong"] > 0 or takeovers == 0 or results[1] < 0.9 * takeovers


sys.exit(main())
