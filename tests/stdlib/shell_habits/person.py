"""The operator chooses among opshost's offers, and gives only answers that are true on the hosts."""
from habits import CHECK
from hosts import read_log

REPEATABLE_VERBS = ("copy", "reload")
BLOCK_VERBS = ("drain", "serve", "pause", "unpause", "close", "open", "mute", "unmute")


class Operator:
    def __init__(self, folder, hosts, scenario):
        self.folder, self.hosts = folder, hosts
        self.wants_rollback, self.wants_cleanup = scenario.wants_rollback, scenario.wants_cleanup
        self.is_rolling_back = False
        self.unrecorded = None
        self.tried = set()

    def commands_sent(self):
        return [entry for entry in read_log(self.folder) if entry.receipt != "-"]

    def look_after_kill(self):
        """A person looks up the command that the question names. The receipt tells the same without any prose."""
        self.tried.clear()
        journal = "".join(path.read_text() for path in self.folder.glob("state/runs/*/journal.jsonl"))
        for entry in self.commands_sent()[-1:]:
            if entry.verb not in ("FAILED", *REPEATABLE_VERBS) and f"receipt-{entry.receipt}." not in journal:
                self.unrecorded = entry

    def hosts_between(self, first, second):
        return [host for host in self.hosts if (host.lines(first) or f"FAILED {first}" in host.lines())
                and not host.lines(second)]

    def true_words(self, offered):
        sent = self.commands_sent()
        # A resume can leave and enter blocks while its question is open.
        work = [entry for entry in sent if entry.verb not in BLOCK_VERBS]
        has_taken_effect = self.unrecorded in sent[-1:] + work[-1:]
        words = {"skip"} if has_taken_effect else {"retry", "resend"}
        words.add("repeat" if self.hosts_between("copy", "switch") else "keep")
        if self.hosts_between("dump", "upload") and "restart" in offered:
            if "continue" in offered or not words & offered:
                return {"restart"}
            words.add("restart")
        if self.hosts_between("prepare", "seed") and not words & offered:
            words.add("skip-rest")
        # Following the new reads would drop work that the hosts show to be unfinished.
        if not words & offered & {"resend", "skip"}:
            words.add("continue")
        return words | {"yes", "again"}

    def wanted(self, offers):
        for action, is_wanted in (("rollback", self.wants_rollback), ("cleanup", self.wants_cleanup)):
            if is_wanted:
                yield from (offer for offer in offers if offer.action == action)
        yield from (offer for offer in offers if offer.action == "resume")

    def choose(self, offers, text, is_news):
        """Returns an offer or None. `is_news` says that opshost has written `text` after the world moved."""
        offered = {word for offer in offers for word in offer.words}
        # A word in every printed resume is carried over from the last command, and is not what opshost asks now.
        if is_news and all("retry" in offer.words for offer in offers if offer.action == "resume"):
            offered.discard("retry")
        # At a terminal, the list of steps names the check even if the question is about something else.
        is_other_prompt = {"stop", "retry"} <= offered and "continue" not in offered
        if is_news and CHECK in text and not is_other_prompt:
            self.repair_replicas()
        words, progress = self.true_words(offered), len(self.commands_sent())
        candidates = [offer for offer in self.wanted(offers)
                      if offer.words <= words and (offer, progress, text) not in self.tried]
        if not candidates:
            return None
        choice = candidates[0]
        # A colleague's release stays, so waiting for the check to hold again is no way out.
        if any(host.last("COLLEAGUE", "ACCEPTED") == "COLLEAGUE" for host in self.hosts):
            choice = next((offer for offer in candidates if "continue" in offer.words), choice)
        self.tried.add((choice, progress, text))
        self.act_on(choice)
        return choice

    def repair_replicas(self):
        for host in self.hosts:
            if (host.path / "behind").exists():
                (host.path / "behind").unlink()
                host.note("CAUGHT-UP")

    def act_on(self, choice):
        self.is_rolling_back |= choice.action == "rollback"
        if "skip-rest" in choice.words:
            for host in self.hosts_between("prepare", "seed"):
                host.note("seed")
        if "continue" in choice.words and choice.action == "resume":
            for host in self.hosts:
                if host.lines("COLLEAGUE"):
                    host.note("ACCEPTED")
