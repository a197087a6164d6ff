"""compare.py SEED COUNT: renders generated templates with opshost and with Jinja.

A text of opshost must be that of Jinja. opshost may refuse a template that Jinja renders only as unsupported, or
because it is stricter about a type; both must be rare.
"""
import collections
import copy
import json
import os
import random
import shlex
import subprocess
import sys
import warnings

import jinja2
import yaml

from generate import Generator


class Undefined(jinja2.ChainableUndefined, jinja2.StrictUndefined):
    """As in Ansible, an item of an undefined value is undefined."""

    __repr__ = jinja2.StrictUndefined.__str__


def unrolled(function):
    def run(*arguments, **keywords):
        result = function(*arguments, **keywords)
        return result if isinstance(result, str) else list(result)
    run.__dict__.update(function.__dict__)
    return run


def environment():
    """Jinja with Ansible's settings, and those of Ansible's filters that only call a library."""
    result = jinja2.Environment(trim_blocks=True, undefined=Undefined, optimized=False,
                                finalize=jinja2.pass_context(lambda _, value: "" if value is None else value))
    for name in "map select reject selectattr rejectattr unique reverse".split():
        result.filters[name] = unrolled(result.filters[name])

    def dump(value, **options):
        return yaml.dump(value, Dumper=yaml.CSafeDumper, allow_unicode=True, **options)
    result.filters.update(
        to_json=json.dumps, to_nice_json=lambda value, indent=4: json.dumps(value, indent=indent, sort_keys=True),
        to_yaml=lambda value, **options: dump(value, default_flow_style=None, **options),
        to_nice_yaml=lambda value, indent=4, **options: dump(value, indent=indent, **options),
        basename=os.path.basename, dirname=os.path.dirname,
        quote=lambda value: shlex.quote("" if value is None else str(value)))
    return result


JINJA = environment()


def reference(text, variables):
    jinja = JINJA
    if text.startswith("#jinja2:"):
        settings, text = text.split("\n", 1)
        name, value = settings.split(":")[1:]
        jinja = jinja.overlay(**{name.strip(): value.strip() == "True"})
    output = jinja.from_string(text).render(copy.deepcopy(variables))
    missing = len(text) - len(text.rstrip("\n")) - (len(output) - len(output.rstrip("\n")))
    return output + "\n" * missing


def verdict_of(case, result):
    try:
        expected = reference(case["text"], case["vars"])
    except Exception as error:  # Jinja passes on every error of Python
        return "different" if "text" in result else "both refuse", repr(error)
    if "text" in result:
        return "equal" if result["text"] == expected else "different", expected
    may_refuse = result["code"] == "template.unsupported" or case["is_mistyped"] and result["code"] != "template.syntax"
    return "refused" if may_refuse else "different", expected


def main():
    seed, count = sys.argv[1], int(sys.argv[2])
    warnings.simplefilter("ignore")  # Python warns about the code that Jinja generates for mistyped constants
    generator, counts = Generator(random.Random(seed)), collections.Counter()
    cases = [generator.case() for _ in range(count)]
    with open("cases.json", "w") as file:
        json.dump(cases, file)
    script = os.path.join(os.path.dirname(__file__), "render.lua")
    ran = subprocess.run([os.environ["OPSHOST"], "run", script, "cases.json"], stderr=subprocess.PIPE, text=True)
    if ran.returncode != 0:
        sys.exit(ran.stderr)
    with open("results.json", encoding="utf-8") as file:
        results = json.load(file)
    for case, result in sorted(zip(cases, results, strict=True), key=lambda pair: len(pair[0]["text"])):
        verdict, expected = verdict_of(case, result)
        counts[verdict] += 1
        if verdict == "different" and counts[verdict] <= 10:
            print(f"not ok  {case['text']!r}\n  vars    {case['vars']}\n  opshost {result}\n  Jinja   {expected!r}")
    print(f"SEED={seed}: {dict(counts)}")
    sys.exit(counts["different"] > 0 or counts["equal"] < 0.75 * count or counts["refused"] > 0.03 * count)


if __name__ == "__main__":
    main()
