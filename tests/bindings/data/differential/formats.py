"""What the generators of all formats share."""
from dataclasses import dataclass

PIECES = list(" \t\n\r'\"\\#;:=,[]{}&*!|<>%@`$?-~/.") + [
    "a", "b", "0", "1", "e", ": ", " #", "- ", "---", "]]>", "\\n", "\\u", "ä", "中", "😀", "\x7f", "\x85", "\u2028"]
WORDS = ["", "web", "yes", "No", "on", "null", "true", "0755", "1e3", "1_000", "12:30", "0x1F", "1.10", "2024-01-31",
         "10.0.0.1", "/data/docker", "-Xms1g -Xmx2g", "http://db:3306/x?a=1&b=2", "C:\\new", "one\ntwo\n", "<<", "="]


@dataclass
class Edit:
    action: str  # set, delete; read for a parser without an editor
    path: object
    value: object
    expected: object  # what the reference reads afterwards
    refusal: str = ""  # pattern of the error that it may raise
    is_small: bool = True  # False: it removes a part that may have comments


class Format:
    """A subclass has `open`, the function of data; generate() and parse(text) for bytes; and edit(text)."""

    options = {}

    def __init__(self, generator):
        self.random = generator
        self.notes = 0

    def pick(self, *choices):
        return self.random.choice(choices)

    def chance(self, probability):
        return self.random.random() < probability

    def some(self, fewest, most):
        return range(self.random.randint(fewest, most))

    def text(self):
        if self.chance(0.4):
            return self.pick(*WORDS)
        return "".join(self.pick(*PIECES) for _ in self.some(1, 5))

    def note(self):
        """The text of a comment; compare.py looks for it."""
        self.notes += 1
        return f"note{self.notes}"

    def joined(self, lines, breaks=("\n", "\n", "\r\n")):
        text = "\n".join(lines) + self.pick("\n", "\n", "")
        return text.replace("\n", self.pick(*breaks))
