"""compare.py SEED COUNT [FORMAT...]: edits generated texts with opshost, and reads them with the format's own parser.

After each edit the text must parse, `get` must give what was set, and nothing else may have changed. Each result is
the input of the next round. A refusal is a failure unless the edit names the reason that it may have.
"""
import json
import os
import random
import re
import subprocess
import sys

from lines import Csv, IniMysql, IniPlain, IniPython, Properties, Shell
from toml_texts import Toml
from trees import Json, JsonAsYaml, Xml, Yaml, YamlDocuments

FORMATS = [Yaml, YamlDocuments, Json, JsonAsYaml, Xml, Properties, Shell, IniMysql, IniPython, IniPlain, Csv, Toml]
ROUNDS = 3


def apply(form, texts, edits):
    cases = [dict(open=form.open, options=form.options, text=text.hex(), action=edit.action, path=edit.path,
                  value=edit.value) for text, edit in zip(texts, edits)]
    with open("cases.json", "w") as file:
        json.dump(cases, file)
    script = os.path.join(os.path.dirname(__file__), "apply.lua")
    return json.loads(subprocess.check_output([os.environ["OPSHOST"], "run", script, "cases.json"]))


def removed(before, after):
    """The part of the old text that the new one does not begin or end with."""
    front = len(os.path.commonprefix([before, after]))
    back = len(os.path.commonprefix([before[front:][::-1], after[front:][::-1]]))
    return before[front:len(before) - back]


def same(one, other):
    """Unlike ==, this distinguishes True from 1."""
    return json.dumps(one, sort_keys=True, default=repr) == json.dumps(other, sort_keys=True, default=repr)


def problem_of(form, before, edit, result):
    after = bytes.fromhex(result["text"]) if "text" in result else before
    if "refused" in result:
        if after != before:
            return "a refused edit changed the text"
        return None if edit.refusal and re.search(edit.refusal, result["refused"]) else result["refused"]
    if edit.action != "delete" and not same(result.get("got"), edit.value):
        return f"opshost reads {result.get('got')!r}"
    if edit.action == "read":
        return None
    try:
        seen = form.parse(after)
    except Exception as error:  # each parser has its own exceptions
        return f"the reference does not read the result: {error}"
    if not same(seen, edit.expected):
        return f"the reference reads {seen!r}, expected {edit.expected!r}"
    if edit.is_small and re.search(rb"note\d", removed(before, after)):
        return f"more than the value was rewritten: {removed(before, after)!r}"
    return None


def compare(form, count):
    texts = [form.generate() for _ in range(count)]
    made = refused = failed = 0
    for _ in range(1 if form.open.startswith("from_") else ROUNDS):
        edits = [form.edit(text) for text in texts]
        for i, (edit, result) in enumerate(zip(edits, apply(form, texts, edits))):
            problem = problem_of(form, texts[i], edit, result)
            if problem:
                failed += 1
                if failed <= 5:
                    print(f"not ok  {edit.action} {edit.path!r} {edit.value!r}: {problem}\n  before {texts[i]!r}\n"
                          f"  after  {bytes.fromhex(result.get('text', ''))!r}")
            elif "refused" in result:
                refused += 1
            else:
                made += 1
                texts[i] = bytes.fromhex(result.get("text", ""))
    print(f"{type(form).__name__}: {made} equal, {refused} refused as documented, {failed} failed")
    return failed == 0 and made > 2 * refused


def main():
    seed, count, names = sys.argv[1], int(sys.argv[2]), sys.argv[3:]
    print(f"SEED={seed}")
    results = [compare(form(random.Random(seed + form.__name__)), count)
               for form in FORMATS if not names or form.__name__ in names]
    sys.exit(0 if results and all(results) else 1)


main()
