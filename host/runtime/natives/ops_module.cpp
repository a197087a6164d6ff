#include "host/runtime/natives/ops_module.hpp"

#include "host/runtime/gate/touches_nothing.hpp"
#include "host/runtime/lua/shell_line.hpp"

namespace opshost::lua {

namespace {

std::shared_ptr<ShellLine> shell(std::string line) { return std::make_shared<ShellLine>(ShellLine{std::move(line)}); }

}  // namespace

void declare_ops(Module& module) {
  module.subject(gate::kTouchesNothing);
  module.type<ShellLine>("ShellLine", "A shell command line, accepted wherever a command is", &ShellLine::subject);
  module.type<Secret>("Secret", "A value that only bindings can read; printed and logged as ***", &Secret::shown);
  module.observe("shell", shell, {{"line", "the line as typed in a shell: bash, or else /bin/sh"}},
                 "A command that needs a shell: pipes, globs, redirections. A failure inside a pipeline ends the line, "
                 "and with `run` so does a failed statement",
                 Returns{"use it in the place of a command's arguments"},
                 Example{"local local_ = require \"local\"\n"
                         "local ops = require \"ops\"\n"
                         "print(local_.read(ops.shell \"printf 'b\\\\na\\\\n' | sort\").stdout)"});
  module.error(
      "command.output_cut", "a script read a `stdout` or `stderr` that `max_output` or a full disk has cut",
      "save the output with `stdout_file`, take its lines with `on_line`, raise `max_output`, or free the disk; if a "
      "part is enough, read `stdout_tail` or `stderr_tail`");
  module.error("command.stdout_file", "the `stdout_file` of a command was not written",
               "check the directory of the file and its free space, then run the command again");
  module.error("closed", "the handle was closed by this script", "open it again, or close it later");
  module.error("cancelled", "another fiber of the group failed, or the group ended",
               "read the first error of the group");
  module.error("interrupted", "Ctrl-C, SIGTERM or SIGHUP", "{resume} a procedure, or run a plain script again");
  module.error("deadline.exceeded", "an enclosing ops.deadline, or the run's own limit, was reached",
               "set a longer deadline, or check what it waited for");
  module.error("plan.unknown", "a plan needed a value that only the run will have",
               "no action needed; the plan shows where it ends");
  module.error("usage.argument", "an argument has the wrong type or an unknown field",
               "check the arguments against the help page of the function");
  module.error("usage.unknown_name", "a module or record has no such name",
               "check the spelling, or find the name with: opshost help");
  module.error("usage.unknown_method", "a handle has no such method",
               "check the spelling, or find the name with: opshost help");
  module.error("usage.read_only", "a script assigned to a field of a module or library",
               "keep your own functions in a local table");
  module.error("script.error", "the script raised an error, or has a mistake",
               "correct the line that the message names");
  module.error("script.undeclared", "an undeclared name was used", "write `local` before its first use");
  module.error("script.syntax", "the file is not valid Lua",
               "correct the line that the message names; `opshost check FILE` checks it again");
  module.error("script.mistake", "the script was not started, because a check found mistakes in it",
               "correct them, or run it unchanged with --unchecked before its name");
  module.error("script.memory", "the script needs more memory than it may use", "raise the limit with --memory");
  module.error("script.no_module", "require found no such module",
               "check the spelling, or find the name with: opshost help");
  module.error("script.not_readable", "the file cannot be run",
               "correct its name, type or permissions, as the message says");
  module.error("script.require_loop", "modules have a circular dependency",
               "move the code that both need into a third module");
  module.error("script.cannot_yield", "a coroutine yields inside a deadline, a clean-up or a step",
               "end the block before the yield, or use ops.group, whose fibers wait by themselves");
  module.error("script.cannot_wait", "a waiting call was made where Lua cannot be suspended",
               "make the call before sorting or replacing");
  module.error("script.coroutine_waits", "a coroutine was resumed while it waits in a call of another fiber",
               "resume it from the fiber that runs it");
  module.error("gate.observe_only", "a change was refused under --observe-only", "run it without the option");
  module.error("gate.undeclared", "a procedure called a module in a way that its `uses` does not allow",
               "add it to `uses`, if the procedure may do this; for a hook, to the `uses` of site.lua");
  module.error("gate.outside_step", "a procedure changed something outside of a step",
               "put the change into a step's run");
  module.error("gate.after_unrepeatable", "a change follows an unrepeatable one in a step with whole = true",
               "split the step, or remove that option; for a run that has begun, {resume} with --edited");
  module.error("gate.not_repeatable", "a clean-up made a change that is not repeatable",
               "set repeatable = true if sending it twice ends in the same state, or use another change");
  module.error("gate.not_planned", "under --as-planned, a change that is not in the saved plan was not sent",
               "review the change in a new plan; for an unfinished run, use `opshost plan --resume RUN --save FILE`");
  module.error("gate.not_confirmed", "the answer to the confirmation was no, so nothing was sent",
               "run it again and answer yes");
  module.error("answer.needed", "a question needs an answer, and there is no terminal",
               "run it on a terminal, or give the answer as the message says");
  module.error("stream.busy", "a stream is read by two fibers at once",
               "read it in one fiber, or open a stream for each");
  module.error("stream.failed", "a stream was read again after an error", "open a new stream");
  module.error("host.thread_limit", "no thread could be started for a blocking call",
               "lower `parallel`, or raise the limit on threads (ulimit -u)");
  module.error("internal.exception", "a defect of opshost", "please report it, with the message");
  module.error("internal.declaration", "a module of opshost has a wrong declaration",
               "please report it, with the message");
}

}  // namespace opshost::lua
