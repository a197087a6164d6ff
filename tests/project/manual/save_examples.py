"""Saves the Lua blocks of the README, docs/start and docs/guides as a reader would, unchanged, and prints their paths.

A block becomes PAGE/NAME if its first line is the comment "-- NAME", and otherwise PAGE/line_N.lua.
A block that repeats some lines of another one on its page is not saved: it runs as a part of that one.
"""
import os
import pathlib
import re
import sys

ROOT = pathlib.Path(os.environ["OPSHOST_SOURCE"])
PAGES = [ROOT / "README.md", *sorted(ROOT.glob("docs/start/*.md")), *sorted(ROOT.glob("docs/guides/*.md"))]
FENCED = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.M | re.S)
LOOKS_LIKE_LUA = re.compile(r"^ *(local \w|return \{|ctx:\w|on:\w)", re.M)


def unindented(code):
    return re.sub(r"\n *", "\n", "\n" + code)


def lua_blocks(page):
    """Returns the line and the code of each block."""
    text = page.read_text("utf-8")
    blocks = []
    for fence in FENCED.finditer(text):
        line = text.count("\n", 0, fence.start()) + 1
        if fence[1] == "lua":
            blocks.append((line, fence[2]))
        elif LOOKS_LIKE_LUA.search(fence[2]):
            sys.exit(f"{page}:{line}: mark this block as lua, so that it is tested")
    return blocks


def save(page):
    blocks = lua_blocks(page)
    for line, code in blocks:
        if any(len(other) > len(code) and unindented(code) in unindented(other) for _, other in blocks):
            continue
        named = re.match(r"-- ([\w/]+\.lua)\n", code)
        path = pathlib.Path(page.stem, named[1] if named else f"line_{line}.lua")
        if path.exists():  # a second version of that file
            path = pathlib.Path(page.stem, f"line_{line}", named[1])
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(code, "utf-8")
        print(path)


for each in PAGES:
    save(each)
