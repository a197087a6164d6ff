"""Checks the links, command lines and repeated figures of the manual. Links to other sites are not fetched."""
import functools
import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(os.environ["OPSHOST_SOURCE"]).resolve()
DOCS = ROOT / "docs"
PAGES = sorted([*ROOT.glob("*.md"), *DOCS.rglob("*.md"), ROOT / "tests/lab/README.md"])
FENCED = re.compile(r"^```.*?^```$", re.M | re.S)


def prose(page):
    return FENCED.sub("", page.read_text("utf-8"))


@functools.cache
def anchors(page):
    titles = re.findall(r"^#+ (.*)", prose(page), re.M)
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}


@functools.cache
def links(page):
    found = re.findall(r"\]\((?!https?:)([^)#\s]*)#?([^)\s]*)\)", re.sub(r"`[^`\n]*`", "", prose(page)))
    return [((page.parent / path).resolve() if path else page, anchor) for path, anchor in sorted(set(found))]


def link_problems(page):
    for target, anchor in links(page):
        if not target.exists():
            yield f"links to {target}, which does not exist"
        elif anchor and anchor not in anchors(target):
            yield f"links to #{anchor}, which is no heading of {target}"


def reachable(page, seen):
    if page in PAGES and page not in seen:
        seen.add(page)
        for target, _ in links(page):
            reachable(target, seen)
    return seen


@functools.cache
def output(*argv):
    result = subprocess.run([os.environ["OPSHOST"], *argv], capture_output=True, encoding="utf-8", check=False)
    return result.stdout if result.returncode == 0 else ""


def flags(text):
    return set(re.findall(r"(?<![\w-])--[a-z][a-z0-9-]*", text))


def command_lines(page):
    code = "\n".join(FENCED.findall(page.read_text("utf-8"))).replace("\\\n", " ")
    return re.findall(r"^(?:\$ )?opshost ([a-z].*)", code, re.M) + re.findall(r"`opshost ([a-z][^`]*)`", prose(page))


def usage_of_script(name):
    """A plain script declares no parameters. Its first comment has its flags, or refers to its --help."""
    path = ROOT / "scripts" / (name.replace(".", "/") + ".lua")
    source = path.read_text("utf-8") if path.exists() else ""
    comment = "" if "procedure.define" in source else re.match(r"(?:--.*\n)*", source)[0]
    return output("run", name, "--help") if "--help" in comment else comment


def command_problems(page):
    examples = ("--scripts", str(ROOT / "examples"))
    for line in command_lines(page):
        line = re.split(r" (?:#|--|&&|\|) ", re.sub(r"'[^']*'", "", line))[0]
        usage = output(line.split()[0], "--help")
        shipped = re.match(r"(?:run|plan|preflight)\b.*? ((?:ark|etcd|hotdb|mysql_ha|tianqing|triage|zookeeper)\.[\w.]+)", line)
        if not usage:
            yield f"unknown command: opshost {line}"
            continue
        if shipped:
            if shipped[1] not in output("scripts", *examples).split():
                yield f"unknown procedure: opshost {line}"
            usage += output("describe", *examples, shipped[1]) + usage_of_script(shipped[1])
        else:
            line = line.split(".lua")[0]  # later flags may be parameters of the reader's own procedure
        for flag in flags(line) - flags(usage) - {"--help"}:
            yield f"unknown flag {flag}: opshost {line}"


def figure_problems():
    """The README may only repeat rows of the page with the figures."""
    section = (ROOT / "README.md").read_text("utf-8").split("\n## Speed\n")[1].split("\n## ")[0]
    rows = re.findall(r"^\|.*\d.*", section, re.M)
    measured = (DOCS / "reference/performance.md").read_text("utf-8").splitlines()
    if not rows:
        yield "its section Speed has no table of figures"
    yield from (f"docs/reference/performance.md lacks this row: {row}" for row in rows if row not in measured)


def main():
    indexed = reachable(DOCS / "README.md", set())
    written = [page for page in PAGES if not page.read_text("utf-8").startswith("<!-- DO NOT EDIT")]
    written += sorted(ROOT.glob("tools/declarations/usage/*.md"))
    problems = [(page, "no link leads here from docs/README.md") for page in PAGES if page not in indexed]
    problems += [(page, problem) for page in PAGES for problem in link_problems(page)]
    problems += [(page, problem) for page in written for problem in command_problems(page)]
    problems += [(ROOT / "README.md", problem) for problem in figure_problems()]
    for page, problem in problems:
        print(f"not ok  {page.relative_to(ROOT)}: {problem}")
    commands = sum(len(command_lines(page)) for page in written)
    print(f"{len(PAGES)} pages, {sum(len(links(page)) for page in PAGES)} links, {commands} command lines")
    return 1 if problems or not commands else 0


sys.exit(main())
