"""Formats with one setting a line: against javaproperties, bash and dash, my_print_defaults, configparser and csv."""
import configparser
import csv
import io
import re
import subprocess

import javaproperties

from formats import Edit, Format


class Flat(Format):
    """parse() gives a dictionary; path_of() turns one of its keys into a path."""

    def refusal(self, _value):
        return ""

    def path_of(self, key):
        return key

    def edit(self, text):
        expected = self.parse(text)
        key = self.pick(*expected) if expected and self.chance(0.6) else self.key()
        if self.chance(0.25):
            expected.pop(key, None)
            return Edit("delete", self.path_of(key), None, expected, is_small=False)
        expected[key] = self.value()
        return Edit("set", self.path_of(key), expected[key], expected, self.refusal(expected[key]))

    def value(self):
        return self.text()


class Properties(Flat):
    open = "edit_properties"

    def key(self):
        return self.pick("server.port", "k1", "n" + self.text())

    def generate(self):
        lines = []
        for i in self.some(0, 5):
            lines += self.pick([], [""], ["# " + self.note()], [" ! " + self.note() + "\\"])
            lines.append(self.pick("", " \t") + self.pick("k", "a\\ b", "\\u00e4") + str(i)
                         + self.pick("=", " = ", ":", " ", "\\\n =")
                         + self.pick("v", "", "v,\\\n  w", "\\u4E2D ", "x\\\\", "a#b", "中"))
        return self.joined(lines, ("\n", "\r\n", "\r")).encode()

    def parse(self, text):
        return javaproperties.loads(text.decode())


class Shell(Flat):
    open = "edit_assignments"
    NAMES = [f"V{i}" for i in range(6)]

    def key(self):
        return self.pick(*self.NAMES)

    def generate(self):
        lines, export = self.pick([], ["#!/bin/sh"]), self.pick(("",), ("export ",), ("", "export ", "  "))
        for name in self.NAMES[:self.random.randint(0, 5)]:
            lines += self.pick([], [], [f"# {name}={self.note()}"], ["f() { X=$(echo ')'); }"], [": <<E\nX=h\nE"],
                               ["if :; then Y=1; fi # " + self.note()])
            lines.append(self.pick(*export) + name + "=" + self.pick("v", "", "'v w'", '"v\nw"', "v\\ w", "$((1+1))")
                         + self.pick("", " # " + self.note()))
        return self.joined(lines, ("\n",)).encode()

    def parse(self, text):
        show = "".join(f'printf "%s\\0" "${{{name}+=}}${name}";' for name in self.NAMES)
        bash, dash = (subprocess.run([shell, "-ec", text + b"\n" + show.encode()], check=True, capture_output=True,
                                     env={"PATH": "/usr/bin:/bin"}).stdout.decode() for shell in ("bash", "dash"))
        if bash != dash:
            raise ValueError(f"bash has {bash!r}, dash has {dash!r}")
        return {name: value[1:] for name, value in zip(self.NAMES, bash.split("\0")) if value}


class Ini(Flat):
    open = "edit_ini"
    SECTIONS = ["mysqld", "client", "server.one"]

    def key(self):
        return self.pick(*self.SECTIONS) + "/" + self.pick("k_0", "k_1", "log.file", "port")

    def path_of(self, key):
        return key.replace("/", ".") if key.count(".") == 0 else key.split("/")

    def generate(self):
        lines = self.pick([], ["# " + self.note()])
        for section in self.random.sample(self.SECTIONS, self.random.randint(0, 3)):
            lines.append(f"[{section}]")
            indent = self.pick("", "", "  ")
            for i in self.some(0, 3):
                lines += self.pick([], [], [""], ["; " + self.note()], ["#" + self.note()])
                lines.append(f"{indent}k_{i}" + self.setting(indent))
            lines += self.pick([], [""], ["", "# " + self.note()])
        return self.joined(lines).encode()


class IniMysql(Ini):
    options = {"file": "my.cnf"}

    def setting(self, _indent):
        value = self.pick("1", "", "a b", '"a # b"', "'it\\'s'", "C:\\\\x\\q", "a;b")
        return self.pick("", "=" + value, " = " + value, "\t\t= " + value) + self.pick("", "", " # " + self.note())

    def value(self):
        return True if self.chance(0.1) else self.text()

    def parse(self, text):
        with open("my.cnf", "wb") as file:
            file.write(text)
        settings = {}
        for section in self.SECTIONS:
            output = subprocess.check_output(["my_print_defaults", "--defaults-file=my.cnf", section]).decode()
            # A value may have line breaks; no generated one continues with such a name.
            for option in re.split(r"\n--(?=k_\d|log\.file|port)", "\n" + output.removesuffix("\n"))[1:]:
                name, equals, value = option.partition("=")
                settings[section + "/" + name] = value if equals else True
        return settings


class IniPython(Ini):
    options = {"dialect": "python"}
    UNWRITABLE = r"^\s|\s$|\r|\n[#; \t]|[ \t]\n"

    def refusal(self, value):
        return "data.unwritable" if re.search(self.UNWRITABLE, value) else ""

    def setting(self, indent):
        value = self.pick("1", "", "a # b", '"q"', "a\n  b", "\n a\n\n b").replace("\n ", "\n " + indent)
        return self.pick("=", " = ", ": ") + value

    def value(self):
        # Python also strips these two, which no other reader of INI does.
        return self.text().strip("\x85\u2028").replace("\x85", "x").replace("\u2028", "x")

    def parse(self, text):
        parser = configparser.ConfigParser(interpolation=None)
        parser.read_file(io.StringIO(text.decode(), newline=None))
        return {f"{section}/{name}": value for section in parser.sections() for name, value in parser[section].items()}


class IniPlain(IniPython):
    options = {}
    UNWRITABLE = r"^[\s#;]|[\s\\]$|[\r\n]|\s[#;]"

    def setting(self, _indent):
        return self.pick("=", " = ") + self.pick("1", "", "a#b", '"q"', "x=y")


class Csv(Format):
    open = "from_csv"

    def generate(self):
        output = io.StringIO()
        writer = csv.writer(output, delimiter=self.pick(",", ";", "\t"),
                            quoting=self.pick(csv.QUOTE_MINIMAL, csv.QUOTE_ALL))
        names = ["host", "a name", "ä"][:self.random.randint(2, 3)]
        writer.writerows([names] + [[self.text() for _ in names] for _ in self.some(0, 4)])
        text = output.getvalue()
        text = self.pick(text, text.replace("\r\n", "\n"), text.removesuffix("\r\n"))
        return text.encode(self.pick("utf-8", "utf-8-sig", "utf-16"))

    def edit(self, text):
        decoded = text.decode("utf-16" if text.startswith(b"\xff\xfe") else "utf-8-sig")
        separator = re.search("[,;\t]", decoded)[0]
        reader = csv.DictReader(io.StringIO(decoded, newline=""), delimiter=separator)
        rows = [row for row in reader if "".join(row.values()).strip(" \t\r\n")]
        return Edit("read", None, rows, None)
