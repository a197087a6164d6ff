"""pipelines.py OPSHOST FIRST_SEED COUNT [--verbose]: generated pipelines on the hosts of the lab's group ssh.

The job of a saved plan is cancelled, killed, frozen or cut off at a seeded record (faulty_link.py), or fails its health
check. Then the same job runs on a new runner, sometimes on two at once, and the first runner comes back. The hosts'
own log is the judge. --verbose shows the pipelines that need a person.
"""
import collections
import concurrent.futures
import json
import random
import signal
import sys

from team import HOSTS, Wrong, in_new_team, wait_until

ALONE, WITH_PERSON = "without a person", "with a person"


class Pipeline:
    def __init__(self, seed, team):
        self.team, choose = team, random.Random(seed)
        team.parallel = choose.choice([1, 2])
        self.fault = {"kind": choose.choice(["cancel", "cancel", "kill", "kill", "freeze", "cut", "cut", "unhealthy"]),
                      "moment": choose.choice(["sent", "synced", "told"]),
                      "sync": choose.randint(1, 38 if team.parallel == 1 else 19)}
        self.unhealthy = team.world / f"{choose.choice(HOSTS)}.unhealthy"
        self.runners = ["second", "third"] if choose.random() < 0.3 else ["second"]
        self.job = ["run", "--as-planned", str(team.folder / "plan.json"), "--yes"]
        team.transcript.append(str(self.fault))

    def stop_first_job(self):
        """Returns its process, which may still be frozen or cut off."""
        team, faulted = self.team, self.team.folder / "faulted"
        if self.fault["kind"] == "unhealthy":
            self.unhealthy.touch()
        first = team.start("first", *self.job, fault="" if self.unhealthy.exists() else json.dumps(self.fault))
        is_over = self.fault["kind"] in ("cancel", "unhealthy")
        # The link kills the run before it notes the fault.
        wait_until(lambda: faulted.exists() and not is_over or first.poll() not in (None, -signal.SIGKILL), "the fault")
        wait_until(team.is_disconnected, "the run is disconnected")
        self.unhealthy.unlink(missing_ok=True)
        return first

    def run_again(self):
        team = self.team
        jobs = [team.start(runner, *self.job) for runner in self.runners]
        codes = [team.end(runner, job)[0] for runner, job in zip(self.runners, jobs)]
        if set(codes) - {0, 3, 5} or codes == [5]:
            raise Wrong(f"the job has ended with {codes}")
        if 0 in codes:
            return ALONE
        # Two jobs that begin in the same moment may refuse each other.
        if 3 not in codes and team.run("fourth", *self.job)[0] == 0:
            return ALONE
        if "--verbose" in sys.argv:
            print(*team.transcript, sep="\n")
        if team.run("person", *self.job, "--take-over", "--in-doubt", "retry")[0] != 0:
            raise Wrong("the run cannot be finished")
        return WITH_PERSON

    def play(self):
        team = self.team
        if team.run("planner", "plan", "--save", self.job[2], team.script)[0] != 10:
            raise Wrong("the plan has failed")
        first = self.stop_first_job()
        try:
            result = self.run_again()
            finished = team.log()
            (team.folder / "back").touch()
            first.send_signal(signal.SIGCONT)
            team.end("first", first)
        finally:
            (team.folder / "back").touch()
            first.kill()
        if team.run("last", *self.job)[0] != 0:
            raise Wrong("a job after the success has not ended with 0")
        self.judge(finished)
        return result

    def judge(self, finished):
        log = self.team.log()
        if log != finished:
            raise Wrong(f"{log[len(finished):]} came after the success")
        for host in HOSTS:
            if log.count(f"{host} migrate") != 1:
                raise Wrong(f"{host} was not migrated once")
            if [line for line in log if line.startswith(host)][-1] != f"{host} undrain":
                raise Wrong(f"{host} is still drained")
            if (self.team.world / f"{host}.conf").read_text() != "new\n":
                raise Wrong(f"{host} lacks its file")


def try_seed(seed):
    return in_new_team(sys.argv[1], f"seed {seed}", lambda team: Pipeline(seed, team).play())


def main():
    first, count = int(sys.argv[2]), int(sys.argv[3])
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        results = list(pool.map(try_seed, range(first, first + count)))
    counts = collections.Counter(results)
    print(f"{count} pipelines: {counts['wrong']} wrong, {counts[ALONE]} {ALONE};",
          WITH_PERSON + ":", [first + position for position, result in enumerate(results) if result == WITH_PERSON])
    return counts["wrong"] > 0 or counts[ALONE] < 0.9 * count


sys.exit(main())
