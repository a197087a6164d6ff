"""Checks that no module of stdlib/ is in an import cycle, and that the state of a run stays small.

tools/import_cycles.py                 prints each group of modules that import each other, with a shortest cycle
tools/import_cycles.py --edges [TEXT]  also prints the imports inside these groups, or those with TEXT in their line
tools/import_cycles.py --path FROM TO  prints a shortest chain of imports from one module to another

An import counts wherever it is, also inside a function. These are imports:
  native.internal("diff")
  native.internal("commands/" .. name)  all modules below commands/
  require "ops.text", require "ssh"     for a binding, its lua/init.lua
  "process/frame"                     any string that names a module in a folder, as in a list of modules
"""
import argparse
import collections
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
RUN = "process/run"
MAX_RUN_FIELDS = 20

COMMENT_OR_STRING = re.compile(
    r"""(?:--)?\[(=*)\[.*?\]\1\] | --[^\n]* | (?P<short> "(?:\\.|[^"\\\n])*" | '(?:\\.|[^'\\\n])*' )""",
    re.DOTALL | re.VERBOSE)
STRING_IN_CALL = re.compile(
    r"""(?:(?P<function>\.internal|(?<![:\w])require)\s*\(?\s*)?
        (?P<quote>["'])(?P<text>(?:\\.|(?!(?P=quote)).)*)(?P=quote) (?P<is_prefix>\s*\.\.)?""",
    re.DOTALL | re.VERBOSE)


def find_modules():
    """Returns the files by module name: "process/run", "ssh/init", "ops.text"."""
    files = {"ops": ROOT / "stdlib/ops.lua"}
    for path in ROOT.glob("stdlib/ops/*.lua"):
        files["ops." + path.stem] = path
    for path in ROOT.glob("stdlib/internal/**/*.lua"):
        files[str(path.relative_to(ROOT / "stdlib/internal").with_suffix(""))] = path
    for path in ROOT.glob("bindings/*/lua/**/*.lua"):
        files[str(path.relative_to(ROOT / "bindings").with_suffix("")).replace("/lua/", "/", 1)] = path
    return files


def read_code(path):
    """Returns the source without comments and long strings, which hold examples. Line numbers stay the same."""
    source = path.read_text(errors="replace")
    return COMMENT_OR_STRING.sub(lambda match: match["short"] or "\n" * match[0].count("\n"), source)


def line_of(match):
    return match.string.count("\n", 0, match.start()) + 1


def imported_by(match, files):
    """Returns the modules that a string names, given the call that it is in."""
    text = match["text"]
    if match["function"] == "require":
        return [name for name in (text, text + "/init") if name in files and name.startswith(("ops", text + "/"))]
    if match["function"] and match["is_prefix"]:
        return [name for name in files if name.startswith(text)]
    return [text] if text in files and (match["function"] or "/" in text) else []


def read_imports(files, code):
    """Returns {module: {imported module: line of the first import}}."""
    imports = {name: {} for name in files}
    for name in files:
        for match in STRING_IN_CALL.finditer(code[name]):
            for imported in imported_by(match, files):
                if imported != name:
                    imports[name].setdefault(imported, line_of(match))
    return imports


def search_from(start, imports):
    """A breadth-first search. Returns {reached module: its importer}, which has `start` only if that is in a cycle."""
    importers, queue = {}, collections.deque([start])
    while queue:
        name = queue.popleft()
        for imported in imports[name]:
            if imported not in importers:
                importers[imported] = name
                queue.append(imported)
    return importers


def shortest_chain(start, end, importers):
    chain = [end, importers[end]]
    while chain[-1] != start:
        chain.append(importers[chain[-1]])
    return chain[::-1]


def report_cycles(files, imports, edge_filter):
    """Prints the strongly connected groups that have a module of stdlib/, and returns their number."""
    reached = {name: search_from(name, imports) for name in files}
    groups = {
        tuple(sorted(other for other in reached[name] if name in reached[other]))
        for name in files if name in reached[name] and files[name].is_relative_to(ROOT / "stdlib")
    }
    for group in sorted(groups, key=lambda group: (-len(group), group)):
        cycle = min((shortest_chain(name, name, reached[name]) for name in group), key=len)
        print(f"{len(group)} modules import each other. A shortest cycle: {' -> '.join(cycle)}")
        for name in group if edge_filter is not None else ():
            for imported, line in imports[name].items():
                edge = f"  {name}:{line} -> {imported}"
                if imported in group and edge_filter in edge:
                    print(edge)
    if groups and edge_filter is None:
        print("Move the shared code to a lower module, or pass it as an argument. To list the imports:")
        print("  python3 tools/import_cycles.py --edges")
    return len(groups)


def report_run_fields(files, code):
    """Prints what is wrong with the fields of `run`, and returns the number of problems."""
    declaration = re.search(r"^---@class procedure\.Run\n(?:---.*\n)*", files[RUN].read_text(), re.MULTILINE)
    fields = re.findall(r"^---@field (\w+)", declaration[0], re.MULTILINE)
    known = fields + re.findall(r"^function run\.(\w+)", code[RUN], re.MULTILINE)
    problems = []
    if len(fields) > MAX_RUN_FIELDS:
        problems.append(f"procedure.Run has {len(fields)} fields, and {MAX_RUN_FIELDS} is the limit. "
                        "Keep the state of a rule in the module of that rule")
    call = re.escape(f'native.internal("{RUN}")')
    for name, path in sorted(files.items()):
        if RUN not in code[name]:
            continue
        # luacheck refuses a variable that shadows another, so the name means the same in the whole file.
        variables = re.findall(rf"^local (\w+) = {call}$", code[name], re.MULTILINE)
        for use in re.finditer(rf"(?<![\w.\"'/])(?:{'|'.join([call] + variables)})\.(\w+)", code[name]):
            if use[1] not in known:
                problems.append(f"{path.relative_to(ROOT)}:{line_of(use)}: procedure.Run has no field `{use[1]}`")
    for problem in problems:
        print(problem)
    return len(problems)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--edges", nargs="?", const="", metavar="TEXT")
    parser.add_argument("--path", nargs=2, metavar=("FROM", "TO"))
    options = parser.parse_args()
    files = find_modules()
    code = {name: read_code(path) for name, path in files.items()}
    imports = read_imports(files, code)
    if options.path:
        start, end = options.path
        for name in options.path:
            if name not in files:
                parser.error(f"there is no module {name}; write its name as in its import, such as {RUN} or ops.text")
        importers = search_from(start, imports)
        print(" -> ".join(shortest_chain(start, end, importers)) if end in importers else "no chain of imports")
        return 0
    return 1 if report_cycles(files, imports, options.edges) + report_run_fields(files, code) else 0


if __name__ == "__main__":
    sys.exit(main())
