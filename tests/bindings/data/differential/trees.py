"""YAML against PyYAML, JSON against Python's json, XML against ElementTree."""
import contextlib
import json
import re
from xml.etree import ElementTree

import yaml

from formats import Edit, Format


class Tree(Format):
    first_depth = 0  # of the values that an edit may replace
    refusal = ""

    def name(self):
        return self.pick("a", "b", "image", "data-root", "cluster.name", "a b", "on", "80", "ä", "x:y")

    def value(self, depth=2):
        kind = self.pick("text", "text", "other", "map", "list") if depth else self.pick("text", "other")
        if kind == "map":
            return {self.name(): self.value(depth - 1) for _ in self.some(0, 3)}
        if kind == "list":
            return [self.value(depth - 1) for _ in self.some(0, 3)]
        return self.text() if kind == "text" else self.pick(0, -7, 1500, 2 ** 60, 0.5, 1e-7, 1e22, True, False, None)

    def root(self):
        return {self.name(): self.value() for _ in self.some(1, 4)}

    def edit(self, text):
        expected = self.parse(text)
        owner, path = expected, []
        while True:
            keys = list(owner) if isinstance(owner, dict) else list(range(len(owner)))
            is_new = not keys or self.chance(0.25)
            key = self.pick(*keys) if not is_new else self.name() if isinstance(owner, dict) else len(owner)
            path.append(key + 1 if isinstance(key, int) else key)
            is_new = key not in keys
            if is_new or not isinstance(owner[key], (dict, list)) or len(path) > self.first_depth and self.chance(0.3):
                break
            owner = owner[key]
        is_whole = len(path) <= self.first_depth
        if not is_new and not is_whole and self.chance(0.3):
            del owner[key]
            return Edit("delete", path, None, expected, self.refusal, is_small=False)
        value = self.root() if is_whole else self.value()
        # A comment stays in the line of its name, so it moves if the value gets more lines or fewer.
        is_small = is_new or not any(isinstance(one, (dict, list)) or "\n" in str(one) for one in (owner[key], value))
        if is_new and isinstance(owner, list):
            owner.append(None)
        owner[key] = value
        if is_new and self.chance(0.3):
            path.append("inner")
            owner[key] = {"inner": value}
        return Edit("set", path, value, expected, self.refusal, is_small and (len(owner) > 1 or not is_new))


class Json(Tree):
    open = "edit_json"

    def generate(self):
        root = self.pick(self.root(), self.root(), [self.value() for _ in self.some(0, 3)], {})
        text = json.dumps(root, indent=self.pick(None, 2, 4, "\t"), ensure_ascii=self.chance(0.5),
                          separators=self.pick(None, (",", ":"), (",", " : ")))
        return self.joined([text.replace("/", self.pick("/", "\\/"))]).encode()

    def parse(self, text):
        return json.loads(text, parse_constant=lambda word: int(word))


class JsonAsYaml(Json):
    open = "edit_yaml"


class Yaml(Tree):
    open = "edit_yaml"
    refusal = 'without losing a comment|there is more between "-"'

    def document(self):
        text = yaml.safe_dump(self.root(), default_flow_style=self.pick(False, False, None), indent=self.pick(2, 4),
                              width=self.pick(30, 1000), sort_keys=False)
        lines, meaning = text.splitlines(), yaml.safe_load(text)
        for _ in self.some(0, 3):
            i = self.random.randrange(len(lines))
            new = self.pick([lines[i] + " # " + self.note()], ["# " + self.note(), lines[i]], ["", lines[i]])
            changed = lines[:i] + new + lines[i + 1:]
            with contextlib.suppress(yaml.YAMLError):  # not every place can have a comment
                if yaml.safe_load("\n".join(changed)) == meaning:
                    lines = changed
        return lines

    def generate(self):
        return self.joined(self.pick([], ["---"], ["# " + self.note()]) + self.document()).encode()

    def parse(self, text):
        return yaml.safe_load(text)


class YamlDocuments(Yaml):
    open = "edit_yaml_all"
    first_depth = 1

    def generate(self):
        lines = self.pick([], ["---"]) + self.document()
        for _ in self.some(1, 2):
            lines += self.pick(["---"], ["...", "---"], ["--- # " + self.note()]) + self.document()
        return self.joined(lines).encode()

    def parse(self, text):
        return list(yaml.safe_load_all(text))


class Xml(Format):
    """Elements are chosen by a child as in Hadoop, by an attribute as in Tomcat, or by position."""

    open = "edit_xml"

    def content(self, has_entity):
        return self.pick("", "1", "a &amp; b", "&#228;", "<![CDATA[<x>]]>", " two\nlines ", "&dir;/x" * has_entity)

    def generate(self):
        encoding = self.pick("UTF-8", "UTF-8", "ISO-8859-1", "US-ASCII", "GBK")
        foreign = {"UTF-8": "ä中", "ISO-8859-1": "ä", "US-ASCII": "", "GBK": "中文"}[encoding]
        has_entity, unit = self.chance(0.3), self.pick("", "  ", "\t")
        lines = [f"<?xml version='1.0' encoding='{encoding}'?>"]
        lines += ['<!DOCTYPE configuration [<!ENTITY dir "/var&#47;log">]>'] * has_entity + ["<configuration>"]
        for i in self.some(0, 4):
            gap = self.pick("", "\n" + unit * 2)
            lines.append(unit + self.pick(
                f"<property>{gap}<name>p.{i}</name>{gap}<value>{self.content(has_entity)}</value></property>",
                f"<Connector id='{i}'{gap} port=\"80{'&dir;' * has_entity}\"/>",
                f"<host>{self.content(has_entity)}{foreign}</host>"))
            lines += [f"{unit}<!-- {self.note()} {foreign} -->"] * self.chance(0.5)
        return self.joined(lines + ["</configuration>"]).encode(encoding)

    def read(self, text):
        return ElementTree.fromstring(text.decode(re.search(rb"encoding='(.*?)'", text)[1].decode()))

    def model(self, element):
        """Blanks between elements do not count."""
        is_parent = len(element) > 0 or element.tag in ("configuration", "property")
        own = (element.text or "") + "".join(child.tail or "" for child in element)
        return [element.tag, element.attrib, own.strip() if is_parent else own, [self.model(one) for one in element]]

    def parse(self, text):
        return self.model(self.read(text))

    def edit(self, text):
        root, value, number = self.read(text), self.text(), self.random.randint(0, 4)
        tag = self.pick("property", "Connector", "host")
        position = min(number, len(root.findall("host"))) + 1
        step, xpath = {"property": (f"property[name=p.{number}]", f"property[name='p.{number}']"),
                       "Connector": (f"Connector[id={number}]", f"Connector[@id='{number}']"),
                       "host": (f"host[{position}]",) * 2}[tag]
        element = root.find(xpath)
        if self.chance(0.25):
            if element is not None:
                root.remove(element)
            return Edit("delete", [step], None, self.model(root))
        if element is None:
            element = ElementTree.SubElement(root, tag, {"id": str(number)} if tag == "Connector" else {})
            if tag == "property":
                ElementTree.SubElement(element, "name").text = f"p.{number}"
                ElementTree.SubElement(element, "value")
        if tag == "Connector":
            element.set("port", value)
        else:
            (element.find("value") if tag == "property" else element).text = value
        path = [step] + {"property": ["value"], "Connector": ["@port"], "host": []}[tag]
        return Edit("set", path, value, self.model(root))
