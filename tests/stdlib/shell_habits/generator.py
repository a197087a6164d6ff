"""Makes a procedure and its faults from a seed."""
import random
import re
from string import Template

from habits import CHECK, HABITS, IfAroundStep, SharedVariable, VariableInLeave

SCRIPT = Template("""\
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"
local root, hosts = "$folder/", { $hosts }

local function run(ctx)
  $declarations
  local function work(name)
    local function act(...) machine.run { "act", name, ... } end
    local function has(file) return machine.exists(name .. "/" .. file) ~= nil end
    local function read(file) return machine.read_file(name .. "/" .. file) end
    local function spool() return machine.list(name .. "/spool") end
    local function is_current() return not has("behind") end
    local function wait_for_replica() ctx:wait("$check", is_current, { timeout = "500ms" }) end
    local function require_replica() ctx:require("$check", is_current) end
$body
  end
  $layout
  $ending
end

return procedure.define { summary = "Shell habits", uses = { ["local"] = "change" }, run = run }
""")
DRAIN = """
    ctx:during("out of the pool", {
      enter = function() act("drain") end, verify = function() return true end, leave = function() act("serve") end,
    }, function()%s
    end)"""
SINGLE = 'work("web1")'
SEQUENTIAL = [SINGLE, SINGLE, "ctx:rolling(hosts, { serial = 1 }, work)", "ctx:each(hosts, { parallel = 1 }, work)"]
PARALLEL = ["ctx:each(hosts, {}, work)", "ctx:each(hosts, {}, work)", "ctx:rolling(hosts, { serial = 2 }, work)"]
# A low estimate, so that most kills come before the end of the run.
KILL_POINTS_PER_COMMAND = 9


class Scenario:
    def __init__(self, seed):
        self.dice = dice = random.Random(seed)
        # Consecutive seeds cover every habit.
        subject = HABITS[seed % len(HABITS)]()
        # A read outside a step needs ctx:fact once that step has finished, so only a failure inside the step is fair.
        is_fragile = isinstance(subject, IfAroundStep)
        self.habits = [subject]
        for kind in dice.sample(HABITS, dice.randint(0, 2)):
            has_conflict = "_replica" in kind.lua and any("_replica" in habit.lua for habit in self.habits)
            # A replica that falls behind would stop the run after the fragile step.
            has_conflict |= is_fragile and "_replica" in kind.lua
            if kind not in (type(subject), IfAroundStep) and not has_conflict:
                self.habits.append(kind())
        dice.shuffle(self.habits)
        is_sequential = any(habit.needs_one_host_at_a_time for habit in self.habits)
        self.layout = SINGLE if is_fragile else dice.choice(SEQUENTIAL + ([] if is_sequential else PARALLEL))
        self.hosts = ["web1", "web2", "web3"][:1 if self.layout == SINGLE else dice.randint(2, 3)]
        self.is_drained = dice.random() < 0.25
        self.moves_world = dice.random() < 0.75
        self.wants_cleanup = dice.random() < (0.6 if "ctx:during" in subject.lua else 0.1)
        self.wants_rollback = dice.random() < (0.4 if isinstance(subject, (SharedVariable, VariableInLeave)) else 0.08)
        # A kill of parallel hosts would need another answer for each host.
        self.choose_faults(subject, may_kill=self.layout in SEQUENTIAL and not is_fragile)

    def choose_faults(self, subject, may_kill):
        dice = self.dice
        self.failures = []  # host, verb, number of the call
        self.kills = {}  # the kill point, by the number of the process
        if may_kill and dice.random() < 0.4:
            commands = len(self.hosts) * sum(len(habit.verbs) for habit in self.habits)
            self.kills[0] = 6 + dice.randrange(commands * KILL_POINTS_PER_COMMAND)
        else:
            verb = dice.choice(subject.verbs)
            self.failures = [(host, verb, dice.randint(1, subject.verbs.count(verb)))
                             for host in dice.sample(self.hosts, dice.randint(1, len(self.hosts)))]
        if may_kill and not self.wants_rollback and not self.wants_cleanup and dice.random() < 0.15:
            # Two kills could leave two commands in doubt, with different true answers.
            self.kills = self.kills or {1: dice.randint(1, 25)}

    def script(self, folder):
        body = re.sub(r"<<(.*?)>>", lambda choices: self.dice.choice(choices[1].split("|")).strip(),
                      "".join(habit.lua for habit in self.habits), flags=re.DOTALL)
        return SCRIPT.substitute(
            folder=folder, hosts=", ".join(f'"{host}"' for host in self.hosts), check=CHECK, layout=self.layout,
            body=DRAIN % body.replace("\n", "\n  ") if self.is_drained else body,
            declarations="".join(habit.declarations for habit in self.habits),
            ending="".join(habit.ending for habit in self.habits))
