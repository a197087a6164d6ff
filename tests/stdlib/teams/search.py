"""search.py OPSHOST FIRST-LAST: generated incidents of a team with two laptops, and a CI runner that loses its disk.

The operators deploy, fail, are killed, replace, resume and roll back, all unattended. Live runs overlap, commands
outlive their run, a second application uses the same procedure, hosts are slow or restart, and clocks jump. The hosts'
files are the judge:

- No run, resume or rollback overwrites the release of a run that began later, unless that is rolled back.
- No run ends with exit code 0 while one of the hosts on which it has worked is out of the pool.
- A replacing run takes no more hosts out than `serial` allows, and loses no reload.
- No run replaces another one whose command still runs.
- The second application is not in the way of a rollback.
- At the end, the printed commands bring all hosts to one release, and the next run has no warning.
"""

import random
import sys
import tempfile
from dataclasses import dataclass, field

import world
from world import HOSTS

OPERATORS = ("ann", "bob", "runner")
#: Each refusal names one run, and an incident has fewer.
MOST_ANSWERS = 12


class Broken(Exception):
    pass


@dataclass
class Run:
    operator: str
    release: int
    serial: int
    id: str = ""
    state: str = "stopped"  # or "done", "rolling back", "over"
    hosts: set = field(default_factory=set)  # that it has worked on


class Incident:
    def __init__(self, site, seed):
        self.site, self.random = site, random.Random(seed)
        self.runs, self.story = [], []
        # The run that has written each host's release, and the operator whose run has drained it.
        self.writers, self.drained_by = {}, {}
        site.style = self.random.choice(("own", "ready", "handler", "apps", "remote"))
        self.api_runs = []
        site.reset()

    def fault(self):
        if self.random.random() < 0.35:
            return ""
        places = ["drain", "start", "undrain"] + ["reload"] * (self.site.style == "handler")
        return " ".join(self.random.choice(choices) for choices in (list(HOSTS), places, ("fail", "kill")))

    def snapshot(self):
        return self.site.releases(), self.site.out(), len(self.site.log())

    def tell(self, operator, words, fault, result):
        self.story.append(f"{operator}: {' '.join(words)} [{fault}] -> {result.code}, {self.site.releases()},"
                          f" out: {sorted(self.site.out())}\n{result.text}")
        return result

    def execute(self, run, words, fault=""):
        snapshot = self.snapshot()
        return self.judge(run, words, fault, self.site.run(run.operator, *words, fault=fault), snapshot)

    @staticmethod
    def follow(result, answer, execute):
        """Runs the printed commands that give this answer about a colleague's run."""
        for _ in range(MOST_ANSWERS):
            offered = [words for words in result.printed if answer and words[-1].startswith(answer + ":")]
            if not offered or "End that run first" in result.text:
                return result
            result = execute(offered[0])
        raise Broken("the printed answers do not end")

    def judge(self, run, words, fault, result, snapshot):
        before, out, logged = snapshot
        self.tell(run.operator, words, fault, result)
        goes_back = "--rollback" in words or run.state == "rolling back"
        self.judge_releases(run, before, goes_back)
        self.judge_pool(run, out, self.site.log()[logged:], words)
        if result.code == 0 and run.hosts & self.site.out():
            raise Broken("exit code 0 with a host out of the pool")
        if goes_back and result.code == 5 and any(api_run in result.text for api_run in self.api_runs):
            raise Broken("the other application is in the way of a rollback")
        if result.code == 0 and not goes_back and self.site.style == "handler":
            self.judge_reloads(run)
        return result

    def judge_releases(self, run, before, goes_back):
        for host, old, new in zip(HOSTS, before, self.site.releases()):
            if old == new:
                continue
            writer = self.writers.get(host)
            if writer and writer.release > run.release:
                raise Broken(f"{host} went from release {old} to {new} unasked")
            run.hosts.add(host)
            installer = next((other for other in self.runs if other.release == new), None)
            self.writers[host] = installer if goes_back else run

    def judge_pool(self, run, out, events, words):
        for host, place in events:
            run.hosts.add(host)
            if place == "undrain":
                out.discard(host)
            elif place == "drain":
                out.add(host)
                self.drained_by[host] = run.operator
                own = [name for name in out if self.drained_by[name] == run.operator]
                is_replacing = words[0] == "run" and run.operator != "runner"
                if is_replacing and len(own) > run.serial and "--answer" not in words:
                    raise Broken(f"{own} are out, with serial = {run.serial}")

    def judge_reloads(self, run):
        for host, release, loaded in zip(HOSTS, self.site.releases(), self.site.releases("loaded")):
            if release == run.release != loaded:
                raise Broken(f"exit code 0, but {host} has not loaded release {release}")

    def new_run(self, operator, serial=None):
        """Returns the run and its command, which replaces the operator's own stopped runs."""
        if operator == "runner":
            self.site.lose_disk(operator)
        earlier = [run for run in self.runs if run.operator == operator]
        # A corrected run often has the same release, and then finds nothing to install.
        repeats = earlier and earlier[-1] is self.runs[-1] and operator != "runner" and self.random.random() < 0.4
        release = earlier[-1].release if repeats else max([1] + [run.release for run in self.runs]) + 1
        run = Run(operator, release, serial or self.random.choice((1, 1, 2)))
        self.runs.append(run)
        stopped = [other for other in earlier if other.state in ("stopped", "rolling back") and operator != "runner"]
        answers = [word for other in stopped for word in ("--if-locked", f"replace:{other.id}")]
        for other in earlier if operator == "runner" else stopped:
            other.state = "over"
        return run, ["run", "deploy.lua", "--release", str(release), "--serial", str(run.serial), *answers]

    def note_end(self, run, result):
        run.id = self.site.last_run(run.operator)
        run.state = "done" if result.code in (0, 6) else "over" if "has changed nothing" in result.text else "stopped"

    def deploy(self, operator, fault, answer):
        run, words = self.new_run(operator)
        result = self.follow(self.execute(run, words, fault), answer, lambda words: self.execute(run, words, fault))
        self.note_end(run, result)
        return run, result

    def answer(self):
        return self.random.choice(("replace", "replace", "beside", "beside", None))

    def overlap(self):
        """A newer run works while an older one waits."""
        first, second = self.random.sample(OPERATORS, 2)
        run, words = self.new_run(first, serial=1)
        fault = f"{self.random.choice(list(HOSTS))} {self.random.choice(('drain', 'start', 'undrain'))} hold"
        snapshot = self.snapshot()
        with self.site.holding(first, words, fault) as child:
            self.judge(run, words, fault, world.Result(None, "waits\n"), snapshot)
            self.deploy(second, "", self.random.choice(("replace", "beside")))
            snapshot = self.snapshot()
        self.note_end(run, self.judge(run, ["continues"], "", self.site.result_of(child), snapshot))

    def outlive(self):
        """A cancelled job's command still runs when the next job starts."""
        host = self.random.choice(list(HOSTS))
        run, words = self.new_run("runner", serial=1)
        words, fault, snapshot = [*words, "--if-locked", "replace"], f"{host} start outlive", self.snapshot()
        with self.site.holding("runner", words, fault) as child:
            result = self.judge(run, words, fault, self.site.result_of(child), snapshot)
            logged = len(self.site.log())
            self.deploy("runner", "", "replace")
            if result.code < 0 and self.site.log()[logged:]:
                raise Broken(f"a run has worked beside the command of a cancelled job on {host}")
        self.site.await_orphans()

    def deploy_api(self):
        def execute(words):
            return self.tell("cat", words, "", self.site.run("cat", *words))

        words = ["run", "deploy.lua", "--app", "api-", "--release", str(len(self.api_runs) + 2)]
        result = self.follow(execute(words), self.random.choice(("replace", "beside")), execute)
        if result.code != 0:
            raise Broken("the printed commands have not deployed the other application")
        self.api_runs.append(self.site.last_run("cat"))

    def disturb(self):
        chance = self.random.random()
        if chance < 0.3:
            year, restarts = self.random.choice((2001, 2099)), self.random.random() < 0.6
            self.story.append(f"the clocks have shown {year}" + "; the hosts restart" * restarts)
            self.site.set_clocks(year)
            if restarts:
                self.site.restart_hosts()
        elif chance < 0.36:
            self.story.append("the hosts are slow")
            for host in HOSTS:
                self.site.slow_down(host, 5.5)

    def continue_run(self, run):
        self.disturb()
        goes_back, fault = run.state != "stopped" or self.random.random() < 0.4, self.fault()
        result = self.execute(run, ["resume", run.id] + ["--rollback"] * goes_back, fault)
        if not goes_back:
            result = self.follow(result, self.answer(), lambda words: self.execute(run, words, fault))
        if result.code in (0, 6, 7):
            run.state = "over" if goes_back else "done"
        elif goes_back and result.code != 5:
            run.state = "rolling back"

    def move(self):
        own = [run for run in self.runs if run.state != "over" and run.operator != "runner"]
        special = {"apps": self.deploy_api, "remote": self.outlive}.get(self.site.style)
        chance = self.random.random()
        if chance < 0.15:
            self.overlap()
        elif chance < 0.4 and special:
            special()
        elif not own or self.random.random() < 0.5:
            self.deploy(self.random.choice(OPERATORS), self.fault(), self.answer())
        else:
            self.continue_run(self.random.choice(own))

    def recover(self):
        """A new job of the runner follows the printed commands."""
        run, result = self.deploy("runner", "", "replace")
        if result.code != 0 or self.site.out() or set(self.site.releases()) != {run.release}:
            raise Broken("the printed commands have not brought all hosts back")
        result = self.deploy("runner", "", None)[1]
        if result.code != 0 or "warning" in result.text:
            raise Broken("the run after a normal end is refused, or has a warning")

    def play(self):
        for _ in range(self.random.randint(2, 5)):
            self.move()
        self.recover()


def main(binary, seeds):
    first, last = map(int, seeds.split("-"))
    failures = 0
    with tempfile.TemporaryDirectory() as folder, world.site(binary, folder) as site:
        for seed in range(first, last + 1):
            incident = Incident(site, seed)
            try:
                incident.play()
            except Broken as problem:
                failures += 1
                print(f"not ok  seed {seed} ({site.style}): {problem}", *incident.story * (failures <= 3),
                      sep="\n", flush=True)
    print(f"{last - first + 1 - failures} of {last - first + 1} incidents keep the promises")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
