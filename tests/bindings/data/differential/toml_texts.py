"""TOML in its many spellings, for Python's tomllib. Some texts are damaged: both parsers must then refuse them."""
import json
import tomllib

from formats import Edit, Format

LITERALS = ["true", "false", "0", "-17", "+1_000", "0xdead_beef", "0o755", "0b101", "9223372036854775807",
            "-9223372036854775808", "1.5", "-2.5e-3", "1979-05-27", "07:32:00", "1979-05-27 07:32:00",
            "1979-05-27T00:32:00-07:00", "'C:\\new'", "'''\na\nb'''''", '"""a\\\n   b"""', '""']


def as_lua_has(value):
    if isinstance(value, dict):
        return {key: as_lua_has(item) for key, item in value.items()}
    if isinstance(value, list):
        return [as_lua_has(item) for item in value]
    if isinstance(value, float) and value.is_integer():
        return int(value)
    return value.isoformat() if hasattr(value, "isoformat") else value


class Toml(Format):
    open = "from_toml"

    def string(self):
        return json.dumps(self.text(), ensure_ascii=False).replace("\x7f", "\\u007f")

    def key(self):
        parts = [self.pick(f"k-{self.random.randrange(9)}", self.string()) for _ in self.some(1, 2)]
        return self.pick(".", " . ").join(parts)

    def value(self, depth):
        if depth and self.chance(0.2):
            return "[" + self.pick(", ", ", # it's\n").join(self.value(depth - 1) for _ in self.some(0, 3)) + "]"
        if depth and self.chance(0.2):
            return "{" + ", ".join(f"{self.key()} = {self.value(depth - 1)}" for _ in self.some(0, 2)) + "}"
        return self.pick(self.string(), self.pick(*LITERALS))

    def generate(self):
        lines = []
        for _ in self.some(1, 3):
            lines += [f"{self.key()} = {self.value(2)}{self.pick('', ' # a')}" for _ in self.some(0, 3)]
            lines.append(self.pick("[%s]", "[[%s]]") % self.key())
        text = self.joined(lines)
        if self.chance(0.15):
            at = self.random.randrange(len(text))
            text = text[:at] + self.pick("", "=", '"', "[") + text[at + 1:]
        return text.encode(self.pick("utf-8", "utf-8-sig"))

    def edit(self, text):
        try:
            return Edit("read", None, as_lua_has(tomllib.loads(text.decode("utf-8-sig"))), None)
        except tomllib.TOMLDecodeError:
            return Edit("read", None, "a refusal", None, refusal="^data.(syntax|duplicate_key)")
