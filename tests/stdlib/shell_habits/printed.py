"""Finds the commands in opshost's output. Only their arguments count, because the prose around them may change.

printed.py ACTION WORD... <OUTPUT prints the arguments of a command that has no other answers, one on each line.
"""
import re
import shlex
import sys
from typing import NamedTuple


class Offer(NamedTuple):
    """A printed command, or one word of a prompt."""
    action: str
    words: frozenset
    arguments: tuple


def commands_in(output):
    offers = []
    for line in re.findall(r"(?<!`)opshost ((?:resume|cleanup) (?:\d|last).*)", output):
        arguments = shlex.split(line)
        words = {value.rpartition("=")[2] for flag, value in zip(arguments, arguments[1:])
                 if flag in ("--in-doubt", "--answer", "--obstacles")}
        words |= {flag[2:] for flag in arguments if flag in ("--skip-host", "--skip-step", "--edited")}
        action = "rollback" if "--rollback" in arguments else arguments[0]
        offers.append(Offer(action, frozenset(words), tuple(arguments)))
    return offers


def prompt_in(output):
    # Log lines of other hosts can follow the prompt.
    prompt = re.search(r"([a-z-]+(?:/[a-z-]+)+)\? ", output)
    return [Offer("rollback", frozenset(), (word,)) if word == "rollback" else
            Offer("resume", frozenset([word]), (word,)) for word in (prompt[1].split("/") if prompt else [])]


def main(action, *words):
    offers = [offer for offer in commands_in(sys.stdin.read()) if offer.action == action and offer.words <= set(words)]
    if not offers:
        sys.exit(1)
    print("\n".join(max(offers, key=lambda offer: len(offer.words)).arguments))


if __name__ == "__main__":
    main(*sys.argv[1:])
