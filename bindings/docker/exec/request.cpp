#include "bindings/docker/exec/request.hpp"

#include <charconv>
#include <utility>

#include "bindings/common/end_mark.hpp"
#include "bindings/docker/created.hpp"
#include "bindings/docker/errors.hpp"
#include "bindings/docker/exec/multiplex.hpp"
#include "bindings/docker/parsed.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::docker {

namespace {

constexpr int kEnvSince = 1025;
constexpr int kCwdSince = 1035;

/// Ends the processes of a run. $1: the mark, $2: the grace in hundredths of a second. The processes are those with the
/// mark in their environment and their descendants, which may have another environment. Each is identified by its pid
/// and start time, so that a reused pid is not mistaken for it. Zombies are left out.
///
/// Writes two lines: the number of processes found, then the number of those left. One script does all of it, because a
/// busy engine takes a second and more to start one.
constexpr const char* kEndMarked =
    "mark=$1 grace=$2 known= found=' ' n=0\n"
    "look() {\n"
    "  line=\n"
    "  read -r line 2>/dev/null <\"/proc/$1/stat\" || return 1\n"
    "  set -- ${line##*) }\n"
    "  parent=$2 began=${20}\n"
    "  [ \"$1\" != Z ]\n"
    "}\n"
    "add() {\n"
    "  case $found in *\" $1:\"*) return 1 ;; esac\n"
    "  look \"$1\" || return 1\n"
    "  found=\"$found$1:$began \" n=$((n + 1))\n"
    "}\n"
    // The parents of all processes are read in one pass: otherwise a program that keeps starting processes could keep
    // this script busy for ever.
    "collect() {\n"
    "  known=$found found=' ' n=0 tree= more=yes\n"
    "  for file in $(grep -ls \"$mark\" /proc/[0-9]*/environ); do\n"
    "    file=${file#/proc/}\n"
    "    add \"${file%/environ}\"\n"
    "  done\n"
    "  for p in $known; do\n"
    "    if look \"${p%%:*}\" && [ \"$began\" = \"${p#*:}\" ]; then add \"${p%%:*}\"; fi\n"
    "  done\n"
    "  [ $n -gt 0 ] || return 1\n"
    "  for d in /proc/[0-9]*; do\n"
    "    if look \"${d#/proc/}\"; then tree=\"$tree ${d#/proc/}:$parent\"; fi\n"
    "  done\n"
    "  while [ -n \"$more\" ]; do\n"
    "    more=\n"
    "    for p in $tree; do\n"
    "      case $found in *\" ${p#*:}:\"*) if add \"${p%:*}\"; then more=yes; fi ;; esac\n"
    "    done\n"
    "  done\n"
    "}\n"
    "send() { for p in $found; do kill -s \"$1\" \"${p%%:*}\" 2>/dev/null; done; }\n"
    "clock() {\n"
    "  read -r now rest </proc/uptime\n"
    "  now=${now%.*}${now#*.}\n"
    "  while :; do case $now in 0?*) now=${now#0} ;; *) break ;; esac; done\n"
    "}\n"
    "pause() { sleep 0.05 2>/dev/null || sleep 1; }\n"
    "collect\n"
    "echo $n\n"
    "clock\n"
    "ends=$((now + grace))\n"
    "send TERM\n"
    "while collect; do\n"
    "  clock\n"
    "  [ \"$now\" -lt \"$ends\" ] || break\n"
    "  pause\n"
    "done\n"
    "send KILL\n"
    "for look in 1 2 3 4 5 6 7 8 9 10; do\n"
    "  collect || break\n"
    "  pause\n"
    "done\n"
    "echo $n\n";

/// Enough for some thousand processes.
constexpr std::size_t kLongestAnswer = 256U << 10U;

struct ProcessConfig {
  std::string entrypoint{};
  std::vector<std::string> arguments{};
};
OPSHOST_RECORD(ProcessConfig, "What an exec runs", (entrypoint, ""), (arguments, ""))
struct InspectedExec {
  std::string id{};
  std::string container_id{};
  bool running = false;
  std::optional<std::int64_t> exit_code{};
  std::int64_t pid = 0;
  ProcessConfig process_config{};
};
OPSHOST_RECORD(InspectedExec, "An exec", (id, ""), (container_id, ""), (running, ""), (exit_code, ""), (pid, ""),
               (process_config, ""))

ExecStatus exec_status_of(const std::string& text) {
  auto seen = json::read<InspectedExec>(text);
  ExecStatus status{.id = std::move(seen.id), .container_id = std::move(seen.container_id), .running = seen.running};
  if (!seen.running) status.exit_code = seen.exit_code;
  if (seen.pid > 0) status.pid = seen.pid;
  status.argv = std::move(seen.process_config.arguments);
  status.argv.insert(status.argv.begin(), std::move(seen.process_config.entrypoint));
  status.argv = place::without_marks(std::move(status.argv));
  return status;
}

/// Older engines cannot set environment and directory, so programs of the container do it.
void adapt(ExecRequest& request, int version) {
  if (version < kCwdSince && request.cwd) {
    std::vector<std::string> argv = {"/bin/sh", "-c", "cd \"$0\" && exec \"$@\"", *request.cwd};
    argv.insert(argv.end(), request.argv.begin(), request.argv.end());
    request.argv = std::move(argv);
    request.cwd.reset();
  }
  if (version < kEnvSince && !request.env.empty()) {
    std::vector<std::string> argv = {"env"};
    for (const auto& [name, value] : request.env) {
      if (net::is_secret(value)) {
        throw Error("docker.api_version",
                    "env." + name +
                        " is a secret, and engines before API 1.25 are given variables on a command line, "
                        "which all users can read: let the program read it from stdin");
      }
      argv.push_back(name + "=" + net::reveal(value));
    }
    argv.insert(argv.end(), request.argv.begin(), request.argv.end());
    request.argv = std::move(argv);
    request.env.clear();
  }
}

/// The raw connection after a successful start. An answer with a length or in chunks has no connection to the program.
std::shared_ptr<net::HttpConnection> attached(net::HttpAnswer& answer, const std::string& what,
                                              const std::string& engine) {
  const auto& head = answer.head();
  const bool ends_by_itself = head.header("Content-Length") != nullptr || head.header("Transfer-Encoding") != nullptr;
  auto connection = answer.status() == 101 || !ends_by_itself ? answer.take_connection() : nullptr;
  if (connection) return connection;
  throw Error("docker.protocol",
              what + " was answered with status " + std::to_string(answer.status()) +
                  " but no connection to the program: this is not an engine, or a proxy in front of it interferes")
      .on(engine)
      .maybe_applied();
}

/// Runs a short program in the container and returns its output as soon as `is_whole` accepts it.
Awaitable<std::string> output_of(Call& call, Container& container, std::vector<std::string> argv, std::string doing,
                                 std::function<bool(const std::string& said)> is_whole) {
  ExecRequest request{.argv = std::move(argv), .user = "0"};
  const auto id = co_await create_exec(call, container, std::move(request));
  const auto connection = co_await start_exec(call, *container.engine(), id, false);
  const auto reaction = net::close_on_stop(call, connection->stream());
  call.saw(std::move(doing));
  std::string said;
  std::string complaints;
  Demultiplexer demultiplexer(false);
  // Do not wait for the connection to close. While something holds the output of an ended program open, the engine
  // takes seconds to notice the end of another one.
  bool whole = false;
  for (bool more = true; more && !whole && said.size() + complaints.size() < kLongestAnswer;) {
    if (connection->unread().empty()) more = co_await connection->more();
    demultiplexer.feed(connection->unread(), [&](Output output, std::string_view piece) {
      (output == Output::standard ? said : complaints) += piece;
    });
    connection->consume(connection->unread().size());
    whole = is_whole(said);
  }
  connection->close();
  co_return whole ? said : said + complaints;
}

/// Parses a line that is a number; -1 for any other line.
int count_in(std::string_view line) {
  int count = 0;
  const char* const end = line.data() + line.size();
  const auto read = std::from_chars(line.data(), end, count);
  return read.ec == std::errc() && read.ptr == end && count >= 0 ? count : -1;
}

}  // namespace

Awaitable<std::string> create_exec(Call& call, Container& container, ExecRequest request) {
  const int version = co_await container.engine()->version(call);
  adapt(request, version);
  ValueList env;
  for (const auto& [name, value] : request.env) env.emplace_back(name + "=" + net::reveal(value));
  ValueMap body = {{"AttachStdin", request.input},
                   {"AttachStdout", true},
                   {"AttachStderr", true},
                   {"Tty", request.tty},
                   {"Cmd", list_of(request.argv)}};
  if (!env.empty()) body.emplace_back("Env", std::move(env));
  if (request.cwd) body.emplace_back("WorkingDir", *request.cwd);
  if (request.user) body.emplace_back("User", *request.user);
  const auto answer = co_await container.act(call, "/exec", json_text(Value(std::move(body))));
  co_return parsed(container.engine()->name(), [&] { return json::read<Created>(answer).id; });
}

Awaitable<std::shared_ptr<net::HttpConnection>> start_exec(Call& call, Connection& engine, std::string id, bool tty) {
  net::HttpRequest request{.method = "POST", .target = "/exec/" + id + "/start", .observes = false, .lasts = true};
  request.headers = {{"Content-Type", "application/json"}, {"Connection", "Upgrade"}, {"Upgrade", "tcp"}};
  request.body = json_text(Value(ValueMap{{"Detach", false}, {"Tty", tty}}));
  const std::string what = request.method + " " + request.target;
  const auto answer = co_await engine.send(call, std::move(request));
  co_return attached(*answer, what, engine.name());
}

Awaitable<std::string> first_line_of(Call& call, Container& container, std::vector<std::string> argv,
                                     std::string doing) {
  auto said = co_await output_of(call, container, std::move(argv), std::move(doing),
                                 [](const std::string& text) { return text.ends_with('\n'); });
  co_return said;
}

Awaitable<int> end_marked(Call& call, std::shared_ptr<Container> container, std::string mark, Duration grace,
                          std::function<void(int count)> found) {
  const auto hundredths = std::chrono::duration_cast<std::chrono::duration<std::int64_t, std::centi>>(grace).count();
  std::vector<std::string> argv = {
      "/bin/sh", "-c", kEndMarked, "opshost", std::string(kMark) + "=" + mark, std::to_string(hundredths)};
  bool is_counted = false;
  const auto said = co_await output_of(call, *container, std::move(argv),
                                       "still searching for its processes in container " + container->name(),
                                       [&](const std::string& text) {
                                         const auto first = text.find('\n');
                                         if (first == std::string::npos) return false;
                                         const int count = count_in(std::string_view(text).substr(0, first));
                                         if (count >= 0 && !std::exchange(is_counted, true)) found(count);
                                         return text.find('\n', first + 1) != std::string::npos;
                                       });
  const auto second = said.find('\n') + 1;
  const int left = is_counted && said.ends_with('\n')
                       ? count_in(std::string_view(said).substr(second, said.size() - second - 1))
                       : -1;
  if (left < 0) {
    throw Error("docker.server", "listing its processes in the container failed with " + describe(Value(said)));
  }
  co_return left;
}

Awaitable<std::optional<ExecStatus>> find_exec(Call& call, std::shared_ptr<Connection> engine, std::string id) {
  std::string text;
  bool forgotten = false;
  try {
    text = co_await engine->get(call, "/exec/" + net::percent_encoded(id) + "/json");
  } catch (const Error& error) {
    if (error.code() != "docker.not_found") throw;
    forgotten = true;
  }
  if (forgotten) co_return std::nullopt;
  co_return parsed(engine->name(), [&] { return exec_status_of(text); });
}

}  // namespace opshost::docker
