"""Generates a procedure from a seed: a tree of nodes, its Lua source, and the order of its changes."""

from dataclasses import dataclass, field

# The text of a check -> the flag of a host that makes it false.
CONDITIONS = {"is a replica": "primary", "has a quorum": "no-quorum", "is healthy": "db-down"}
# The flag that a block holds -> its name.
STATES = {"db-down": "db stopped", "app-down": "app stopped", "drained": "drained", "silenced": "silenced",
          "armed": "timer armed"}
# No client writes to a host that has one of these.
FENCES = ("db-down", "app-down", "drained")
READY_STEPS = ("setting", "line", "file")
SHARED_FILES = ("db.conf", "app.conf")
# Such a wait checks once, and is never cancelled. No host changes while a wait polls.
TIMEOUT = "timeout = 0"


@dataclass(eq=False)
class Node:
    kind: str
    id: str
    traits: set = field(default_factory=set)
    subject: str = ""  # the condition of a check or guard, the flag of a block, or the file of a step
    body: list = field(default_factory=list)

    @property
    def name(self):
        words = {"block": STATES.get(self.subject), "check": self.subject, "guard": self.subject}.get(
            self.kind, self.kind)
        return f"{self.id} {words}" + (" renamed" if "renamed" in self.traits else "")

    @property
    def is_exempt(self):
        """A silence neither passes a point of no return nor keeps a service away."""
        return {"leaves", "no-recheck"} <= self.traits

    @property
    def is_barrier(self):
        """A rollback has to ask before it passes this step."""
        return "irreversible" in self.traits and not self.traits & {"undo", "harmless"}

    def walk(self):
        yield self
        for child in self.body:
            yield from child.walk()


class Generator:
    def __init__(self, random):
        self.random, self.count, self.free_states = random, 0, list(STATES)
        self.breaks_rule_3 = random.random() < 0.2

    def node(self, kind, subject="", **chances):
        self.count += 1
        traits = {name.replace("_", "-") for name, chance in chances.items() if self.random.random() < chance}
        return Node(kind, f"n{self.count:02}", traits, subject)

    def change(self):
        kind = self.random.choice(("setting", "setting", "line", "file", "own", "own", "own", "rewrite", "rewrite"))
        if kind == "own":
            node = self.node(kind, repeatable=0.4, done=0.3, undo=0.65, twice=0.4, irreversible=0.6, harmless=0.35)
            node.traits -= {"harmless", "irreversible"} if "undo" in node.traits else set()
            return node
        node = self.node(kind, "notes" if kind == "rewrite" else self.random.choice(SHARED_FILES))
        if kind == "file":
            node.subject = node.id + ".conf"
        return node

    def check(self, held):
        conditions = [text for text, flag in CONDITIONS.items() if flag not in held]
        return self.node("check", self.random.choice(conditions + ["is a replica"]), waits=0.4)

    def guard(self, protected):
        node = self.node("guard", self.random.choice(("is a replica", "has a quorum")), in_rollback=0.3)
        node.body = [protected]
        return node

    def fact(self, held):
        """Reads the position of the data, which the steps with the trait "carries" send to the host."""
        node = self.node("fact")
        for _ in range(self.random.choice((1, 1, 2))):
            if self.random.random() < 0.4:
                node.body.append(self.check(held) if self.random.random() < 0.5 else self.change())
            node.body.append(self.node("own", carries=1, undo=1, repeatable=0.4))
        return node

    def handler(self, held):
        node = self.node("handler", verify=0.6, undo=0.15, repeatable=0.3)
        node.body = [self.node("setting", "db.conf") if self.random.random() < 0.5 else self.change()]
        if self.random.random() < 0.35:
            node.body.append(self.check(held) if self.random.random() < 0.3 else self.change())
        return node

    def block(self, held):
        state = self.free_states.pop(self.random.randrange(len(self.free_states)))
        if state == "silenced":
            node = self.node("block", state, active=0.4, leaves=1, no_recheck=0.8)
        elif state == "armed":
            node = self.node("block", state, active=1, verify=0 if "db-down" in held else 1)
        elif state == "drained":
            node = self.node("block", state, active=0.85, leaves=0.1, verify=0 if "db-down" in held else 0.7)
        else:
            node = self.node("block", state, active=1, ready=0.4, leaves=0.1, verify=0.8)
            if "ready" in node.traits:
                node.traits -= {"leaves"}
            elif "verify" in node.traits:  # Before `leave`, the service is still stopped.
                node.traits ^= {"verify", "verify-later"}
        node.traits |= {"repeatable"} if self.random.random() < 0.5 else set()
        node.body = self.sequence(held | {state}, self.random.randint(1, 2))
        if state in FENCES and self.random.random() < 0.4:
            node.body.append(self.fact(held | {state}))
        return node

    def branch(self):
        node = self.node("branch", self.random.choice(("own work", "role")), live=self.breaks_rule_3)
        node.body = [self.node("own", repeatable=0.3, undo=1, twice=1)]
        return node

    def sequence(self, held, length):
        nodes = []
        for _ in range(length):
            weights = {"change": 4, "handler": 0 if "db-down" in held else 3, "confirm": 0.7,
                       "block": (4, 2, 0)[len(held)] if self.free_states else 0,
                       "branch": 4 if self.breaks_rule_3 else 0.4}
            kind = self.random.choices(list(weights), list(weights.values()))[0]
            if self.random.random() < (0.6 if kind in ("handler", "block") else 0.25):
                nodes.append(self.check(held))
            if kind == "confirm":
                nodes += [self.node("confirm"), self.change()]
            elif kind in ("handler", "block"):
                node = getattr(self, kind)(held)
                nodes.append(self.guard(node) if self.random.random() < 0.12 else node)
            else:
                nodes.append(getattr(self, kind)())
        return nodes

    def add_point(self, lists):
        lists += [node.body for top in lists[0] for node in top.walk() if node.kind in ("block", "handler")]
        last_bodies = [node.body for node in lists[0] if node.kind in ("block", "handler")][-1:]
        # At the end of the last body, only a `leave` or a handler may pass the point.
        if last_bodies and self.random.random() < 0.5:
            last_bodies[0].append(self.node("point"))
        else:
            nodes = self.random.choice(lists)
            nodes.insert(self.random.randint(0, len(nodes)), self.node("point"))


class Procedure:
    """Each of the `phases` is a loop over the hosts. `last_nodes` run once after the loops, on the first host."""

    def __init__(self, random, has_ready_blocks):
        generator = Generator(random)
        self.hosts = ("db1", "db2")[:random.choice((1, 2))]
        lengths = random.choice(((1,), (2,), (1, 1), (1, 1)) if len(self.hosts) > 1 else ((1,), (2,), (3,)))
        self.phases = [generator.node("phase") for _ in lengths]
        for phase, length in zip(self.phases, lengths):
            phase.body = generator.sequence(frozenset(), length)
            if random.random() < 0.3:
                phase.body.append(generator.node("check", "is healthy", waits=1))
            if any(node.subject == "is a replica" for node in phase.walk()):
                phase.body.insert(0, generator.node("failover"))
        self.last_nodes = [generator.change()] if random.random() < 0.2 else []
        if random.random() < 0.25:
            generator.add_point([self.phases[-1].body] + [self.last_nodes] * bool(self.last_nodes))
        self.by_id = {node.id: node for top in self.phases + self.last_nodes for node in top.walk()}
        if not has_ready_blocks:
            for node in self.by_id.values():
                node.traits -= {"ready", "verify"} if "ready" in node.traits else set()
        self.breaks_rule_3 = any("live" in node.traits for node in self.by_id.values())
        self.revision = 1
        self.order = [(host, *slot) for phase in self.phases for host in self.hosts for slot in slots(phase.body)]
        self.order += [(self.hosts[0], *slot) for slot in slots(self.last_nodes)]

    def of_kind(self, *kinds):
        return [node for node in self.by_id.values() if node.kind in kinds]

    def in_branches(self, *traits):
        """The steps that depend on a read. With the trait "live", that read is no fact."""
        return [step for branch in self.of_kind("branch") if branch.traits >= set(traits) for step in branch.body]

    def position(self, host, node, verb):
        return self.order.index((host, node, verb if node.kind == "block" else ""))

    def around(self, node, kind):
        return [other for other in self.of_kind(kind) if other is not node and node in other.walk()]

    def phase_of(self, node):
        """The index of a node's loop; after the loops, their number."""
        return next((index for index, phase in enumerate(self.phases) if node in phase.walk()), len(self.phases))

    def checks_before(self, host, node):
        """The checks that no other change separates from a handler or a block."""
        checks, inside = [], list(node.walk())
        for other_host, other, _ in reversed(self.order[:self.position(host, node, "enter")]):
            if other_host != host or other.kind not in ("check", "confirm", "point") and other not in inside:
                break
            checks += [other] if other.kind == "check" else []
        return checks

    def source(self):
        lines = ['    local h = parts.host(ctx, "db1")']
        for phase in self.phases:
            if len(self.hosts) == 1:
                lines += lua(phase.body, 2)
                continue
            lines += [f'    ctx:group("{phase.name}", function()',
                      '      ctx:rolling({ "db1", "db2" }, { serial = 1 }, function(name)',
                      f'        local h = parts.host(ctx, name); h.reached "{phase.id}"', *lua(phase.body, 4),
                      "      end)", "    end)"]
        return "\n".join([
            f"-- revision {self.revision}", 'local parts = require "parts"', 'return require("ops.procedure").define {',
            '  summary = "Generated", api = 2, uses = { ["local"] = "change" },', "  run = function(ctx)",
            *lines, *lua(self.last_nodes, 2), "  end,", "}", ""])


def slots(nodes):
    for node in nodes:
        if node.kind == "block":
            yield node, "enter"
        yield from slots(node.body)
        if node.kind not in ("branch", "guard", "fact"):
            yield node, "leave" if node.kind == "block" else ""


def options(node, *always, **by_trait):
    chosen = [text for trait, text in by_trait.items() if trait.replace("_", "-") in node.traits]
    return "{ " + ", ".join([*always, *chosen]) + " }"


def opening(node):
    """The Lua line of a node; for a node with a body, the line before it."""
    name, path = f'"{node.name}"', f'h.path "{node.subject}"'

    def sends(*verbs):
        function = "carries" if "carries" in node.traits else "sends"
        return f"h.{function}(" + ", ".join(f'"{word}"' for word in (node.id, *verbs)) + ")"

    if node.kind == "check":
        condition = f'h.lacks "{CONDITIONS[node.subject]}"'
        if "waits" in node.traits:
            return f"ctx:wait({name}, {condition}, {{ {TIMEOUT} }})"
        return f"ctx:require({name}, {condition})"
    if node.kind == "guard":
        return f'ctx:guard({name}, h.lacks "{CONDITIONS[node.subject]}", function()'
    if node.kind == "fact":
        return f'do local h = h.carrying(ctx:fact({name}, h.position))'
    if node.kind == "own":
        run = sends("apply", "finish") if "twice" in node.traits else sends("apply")
        table = options(node, "run = " + run, undo="undo = " + sends("undo"), harmless="needs_no_undo = true",
                        irreversible='irreversible = "the old format is gone"', repeatable="repeatable = true",
                        done=f'done = h.has "{node.id}", {TIMEOUT}')
        return f"ctx:step({name}, {table})"
    if node.kind == "handler":
        table = options(node, "run = " + sends("restart"), TIMEOUT, verify='verify = h.lacks "db-down"',
                        undo="undo = " + sends("restart"), repeatable="repeatable = true")
        return f"ctx:handler({name}, {table}, function()"
    if node.kind == "block" and "ready" in node.traits:
        table = options(node, f"name = {name}", TIMEOUT, verify=f'verify = h.lacks "{node.subject}"')
        return f'h.on:stopped(h.name .. "-{node.id}", {table}, function()'
    if node.kind == "block":
        table = options(node, "enter = " + sends("enter"), "leave = " + sends("leave"), TIMEOUT,
                        active=f'active = h.has "{node.subject}"', verify=f'verify = h.verifies "{node.id}"',
                        verify_later=f'verify = h.lacks "{node.subject}", verify_after_leave = true',
                        leaves='on_failure = "leave"', no_recheck="recheck = false", repeatable="repeatable = true")
        return f"ctx:during({name}, {table}, function()"
    if node.kind == "branch":
        read = 'h.lacks "primary"' if node.subject == "role" else f'h.lacks "{node.body[0].id}-begun"'
        return f"if ({read})() then" if "live" in node.traits else f"if ctx:fact({name}, {read}) then"
    return {
        "setting": f'h.on:setting({path}, "{node.id}", "new", {{ name = {name}, format = "ini" }})',
        "line": f'h.on:line({path}, "{node.id} = new", {{ name = {name} }})',
        "file": f'h.on:file({path}, "{node.id} = new\\n", {{ name = {name} }})',
        "rewrite": f'ctx:step({name}, {{ run = h.rewrites("{node.id}", "apply"), '
                   f'undo = h.rewrites("{node.id}", "undo") }})',
        "failover": f'ctx:step({name}, {{ done = h.lacks "primary", run = {sends("demote")}, {TIMEOUT}, '
                    'needs_no_undo = true })',
        "confirm": f'ctx:confirm({name}, {{ text = "Is {node.id} approved on " .. h.name .. "?" }})',
        "point": f'ctx:point_of_no_return({name}, "clients write in the new format"); h.reached "{node.id}"',
    }[node.kind]


def lua(nodes, depth):
    lines, indent = [], "  " * depth
    for node in nodes:
        if "deleted" in node.traits:
            continue
        lines += [indent + opening(node), *lua(node.body, depth + 1)]
        if node.kind in ("branch", "fact"):
            lines.append(indent + "end")
        elif node.kind == "guard":
            lines.append(f"{indent}end, {options(node, in_rollback='in_rollback = true')})")
        elif node.body:
            lines += [f'{indent}  h.reached "{node.id}"', indent + "end)"]
    return lines
