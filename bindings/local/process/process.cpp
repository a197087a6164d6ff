#include "bindings/local/process/process.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <memory>
#include <string_view>
#include <utility>

#include "bindings/common/stdout_file.hpp"
#include "bindings/local/process/child.hpp"
#include "bindings/local/process/process_errors.hpp"

namespace opshost::local {

namespace {

using namespace std::chrono_literals;

/// How long to read on after the program's end, while processes that it left behind still hold its output open.
constexpr Duration kDrainTime = 500ms;
/// Limit for that reading, against a process that never stops writing: turns of at most one pipe's content.
constexpr int kDrainTurns = 32;

/// The shell's default without PATH.
constexpr std::string_view kDefaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

[[noreturn]] void refuse_argument(const std::string& what) { throw Error("usage.argument", what); }

bool has_nul(std::string_view text) { return text.contains('\0'); }

std::map<std::string, std::string> environment_for(const RunOptions& options, const std::optional<Account>& account) {
  std::map<std::string, std::string> variables;
  for (char** entry = environ; entry != nullptr && *entry != nullptr; ++entry) {
    const std::string_view text(*entry);
    const std::size_t equals = text.find('=', 1);
    if (equals != std::string_view::npos)
      variables.try_emplace(std::string(text.substr(0, equals)), text.substr(equals + 1));
  }
  if (account) {
    variables["HOME"] = account->home;
    variables["SHELL"] = account->shell;
    variables["USER"] = variables["LOGNAME"] = account->name;
  }
  for (const auto& [name, value] : options.env) variables[name] = net::reveal(value);
  return variables;
}

/// The files that execvp would try.
std::vector<std::string> candidates_for(const std::string& program, std::string_view path) {
  if (program.contains('/')) return {program};
  std::vector<std::string> candidates;
  for (bool more = true; more;) {
    const std::size_t colon = path.find(':');
    const std::string_view folder = path.substr(0, colon);
    candidates.push_back((folder.empty() ? "." : std::string(folder)) + '/' +
                         program);  // an empty entry means the current directory
    more = colon != std::string_view::npos;
    if (more) path.remove_prefix(colon + 1);
  }
  return candidates;
}

SpawnRequest request_for(const Command& command, const RunOptions& options, std::optional<Account> account) {
  const auto variables = environment_for(options, account);
  const auto path = variables.find("PATH");
  SpawnRequest request;
  request.argv = command.argv;
  request.candidates = candidates_for(command.argv.front(), path == variables.end() ? kDefaultPath : path->second);
  for (const auto& [name, value] : variables) request.environment.push_back(name + '=' + value);
  request.cwd = options.cwd.value_or(std::string());
  request.account = std::move(account);
  request.feeds_stdin = !net::reveal(options.input).empty();
  return request;
}

/// The account to switch to; nullopt: we already run as that user.
Awaitable<std::optional<Account>> account_for(Call& call, const RunOptions& options) {
  if (!options.as_user) co_return std::nullopt;
  auto look_up = [name = *options.as_user] {
    Account account = find_account(name);
    if (geteuid() != 0 && account.uid != geteuid()) throw no_other_user_error(name);
    return account;
  };
  Account account = co_await call.blocking().run(call, std::move(look_up));
  if (geteuid() != 0) co_return std::nullopt;
  co_return account;
}

/// Reads the output of a running child until it has ended, or the call is stopped.
class Conversation {
 public:
  Conversation(Call& call, Child& child, const RunOptions& options)
      : call_(call), child_(child), on_line_(options.on_line), file_(options.opened_file.get()) {}

  Awaitable<void> hold() {
    while (!call_.stop().stopped()) {
      co_await hand_out_lines();
      if (file_ != nullptr && file_->is_full()) co_await file_->write(call_);
      if (call_.stop().stopped() || is_over()) co_return;
      child_.read_on();
      co_await child_.changed(child_.exited() ? drained_by() : kNoDeadline);
    }
  }
  /// True if the program has ended and its output is complete or was given up.
  [[nodiscard]] bool complete() const { return complete_; }
  [[nodiscard]] bool output_open() const { return output_open_; }

 private:
  [[nodiscard]] TimePoint drained_by() const { return child_.exited_at() + kDrainTime; }

  Awaitable<void> hand_out_lines() {
    while (auto line = child_.next_line()) {
      if (on_line_) co_await on_line_(call_, std::move(line->text), line->stream);
      if (call_.stop().stopped()) co_return;
    }
  }

  bool is_over() {
    if (!child_.exited()) return false;
    if (child_.output_open()) {
      if (Clock::now() < drained_by()) return false;
      // A slow on_line may have delayed reading: read what is available first.
      if (drain_turns_++ < kDrainTurns && child_.read_what_is_there()) {
        child_.wake();
        return false;
      }
    }
    output_open_ = child_.output_open();
    complete_ = true;
    return true;
  }

  Call& call_;
  Child& child_;
  const Callback<std::string, std::string>& on_line_;
  place::StdoutFile* file_;
  int drain_turns_ = 0;
  bool output_open_ = false;
  bool complete_ = false;
};

/// Gives up the child however the call ends.
class Abandon {
 public:
  explicit Abandon(std::shared_ptr<Child> child) : child_(std::move(child)) {}
  ~Abandon() { child_->abandon(); }
  Abandon(const Abandon&) = delete;
  Abandon& operator=(const Abandon&) = delete;

 private:
  std::shared_ptr<Child> child_;
};

CommandResult result_of(Child& child, TimePoint began, bool output_open) {
  const int status = child.reap();
  CommandResult result;
  if (WIFSIGNALED(status)) {
    result.signal = signal_name(WTERMSIG(status));
  } else {
    result.exit_code = WEXITSTATUS(status);
  }
  result.output_dropped = child.output().kept.dropped();
  result.errors_dropped = child.errors().kept.dropped();
  result.output = child.output().kept.take();
  result.errors = child.errors().kept.take();
  result.duration = child.exited_at() - began;
  result.output_open = output_open;
  return result;
}

void throw_unless_accepted(const Command& command, const AcceptedCodes& accepted, const CommandResult& result) {
  if (accepts_all(accepted)) return;
  if (result.signal) throw signal_error(command, result);
  if (!accepts(accepted, *result.exit_code)) throw exit_error(command, accepted, result);
}

/// Ends the child and reports the result.
Awaitable<StoppedCommand> end_child(Call& call, std::shared_ptr<Child> child, Duration grace, TimePoint began) {
  const auto left = co_await terminate(call, child, grace);
  StoppedCommand stopped;
  stopped.pid = child->pid();
  for (const ProcessEntry& process : left) stopped.not_killed.push_back(shown(process));
  stopped.is_output_cut = child->output().kept.dropped() + child->errors().kept.dropped() > 0;
  stopped.output = child->output().kept.take();
  stopped.errors = child->errors().kept.take();
  stopped.duration = Clock::now() - began;
  if (child->exited()) {
    child->reap();
  } else {
    child->reap_later();
  }
  co_return stopped;
}

/// Records what bindings/local/lua/init.lua needs to find the process after a crash of this one.
void note_tracked(Call& call, const Command& command, pid_t pid) {
  const auto process = find_process(pid);
  if (!process) return;
  call.note("tracked", ValueMap{{"module", "local"},
                                {"kind", "run"},
                                {"name", command.argv.front()},
                                {"pid", std::int64_t{pid}},
                                {"started", process->started}});
}

/// One line about the state of the program, for the host's timeout message.
std::string last_seen(const StoppedCommand& stopped) {
  const std::string pid = "pid " + std::to_string(stopped.pid);
  return pid + " was still running" +
         (stopped.not_killed.empty() ? " and was killed" : ", could not be killed and may still run");
}

}  // namespace

void check_command(const Command& command, const RunOptions& options) {
  if (command.argv.empty() || command.argv.front().empty()) {
    refuse_argument("the command is empty: give a program, as in {\"uname\", \"-a\"}");
  }
  for (std::size_t i = 0; i < command.argv.size(); ++i) {
    if (has_nul(command.argv[i])) {
      refuse_argument("word " + std::to_string(i + 1) +
                      " of the command has a NUL byte, which cannot be passed to a program");
    }
  }
  for (const auto& [name, value] : options.env) {
    if (name.empty() || name.contains('=') || has_nul(name)) {
      refuse_argument("env: " + describe(Value(name)) + " is not a valid variable name");
    }
    if (has_nul(net::reveal(value)))
      refuse_argument("env." + name + " has a NUL byte, which cannot be passed to a program");
  }
  if (options.cwd && (options.cwd->empty() || has_nul(*options.cwd))) {
    refuse_argument("cwd is " + describe(Value(*options.cwd)) + ", which is not a valid path");
  }
  if (options.as_user && (options.as_user->empty() || has_nul(*options.as_user))) {
    refuse_argument("as_user is " + describe(Value(*options.as_user)) + ", which is not a valid user name");
  }
  place::check_stdout_file(options.stdout_file, options.accept, false);
}

Awaitable<CommandResult> run_process(Call& call, Command command, RunOptions options) {
  check_command(command, options);
  auto account = co_await account_for(call, options);
  if (options.stdout_file) options.opened_file = co_await place::StdoutFile::open(call, *options.stdout_file);
  if (call.stop().stopped()) throw Error("cancelled", "stopped before " + shown(command) + " was started");

  const SpawnRequest request = request_for(command, options, std::move(account));
  const TimePoint began = Clock::now();
  auto* plain_input = std::get_if<std::string>(&options.input);
  Child::Options child_options{
      .input = plain_input != nullptr ? std::move(*plain_input) : std::string(net::reveal(options.input)),
      .keep = static_cast<std::size_t>(options.max_output.bytes),
      .cuts_lines = static_cast<bool>(options.on_line),
      .shows_last_line = options.shows_last_line,
      .file = options.opened_file};
  auto child = std::make_shared<Child>(call, spawn(request), std::move(child_options));
  const Abandon abandon(child);
  child->start();
  call.note("pid", std::int64_t{child->pid()});
  if (!call.change_key().empty()) note_tracked(call, command, child->pid());

  Conversation conversation(call, *child, options);
  std::exception_ptr failure;
  {
    const auto reaction = call.stop().on_stop([&child] { child->wake(); });
    try {
      co_await conversation.hold();
    } catch (const std::exception&) {
      failure = std::current_exception();
    }
  }
  if (!conversation.complete()) {
    const StoppedCommand stopped = co_await end_child(call, child, options.grace, began);
    call.saw(last_seen(stopped));
    if (failure) std::rethrow_exception(failure);
    const bool timed_out = call.stop().reason() == StopReason::timeout;
    throw stopped_error(command, timed_out ? std::optional(options.timeout) : std::nullopt, stopped);
  }

  CommandResult result = result_of(*child, began, conversation.output_open());
  if (const auto spawn_failed = spawn_failure(child->report())) {
    auto look = [request, failed = *spawn_failed] { return spawn_error(request, failed); };
    const Error error = co_await call.blocking().run(call, std::move(look));
    throw error;
  }
  throw_unless_accepted(command, options.accept, result);
  if (options.opened_file) co_await options.opened_file->put_in_place(call, child->output().open);
  co_return result;
}

}  // namespace opshost::local
