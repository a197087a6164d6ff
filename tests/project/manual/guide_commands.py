"""Prints the command lines of the README and the guides, except those of transcripts, which start with a prompt."""
import os
import pathlib
import re

ROOT = pathlib.Path(os.environ["OPSHOST_SOURCE"])
INTERNALS = {"adding-a-binding", "architecture", "libraries", "performance", "recordings"}
# Their commands need a whole site of the product. tests/products runs the procedures, and links.py checks the flags.
LIBRARIES = ("ark", "hotdb", "mysql", "tianqing", "zookeeper")
FENCED = re.compile(r"^```(\w*)\n(.*?)^```$", re.M | re.S)


def commands(text):
    for language, block in FENCED.findall(text):
        if language != "lua" and not block.startswith("$ "):
            pattern = r"^(?: +- |[\d* ]+ \w+ cd \S+ && )?((?:opshost|make|source|install|echo|export) .*)"
            yield from re.findall(pattern, block.replace("\\\n", " "), re.M)
    # A command without arguments in a sentence is only its name, which links.py checks.
    yield from re.findall(r"`(opshost\s[a-z-]+\s[^`]+)`", FENCED.sub("", text))


pages = [ROOT / "README.md", *(page for page in (ROOT / "docs").rglob("*.md")
                               if page.parent.name != "help" and "<!-- DO NOT EDIT" not in page.read_text("utf-8"))]
pages = [page for page in pages if page.stem not in INTERNALS and not page.stem.startswith(LIBRARIES)]
found = {" ".join(line.split(" # ")[0].split()) for page in pages for line in commands(page.read_text("utf-8"))}
print("\n".join(sorted(found)))
