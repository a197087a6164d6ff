#include "bindings/docker/exec/tracked.hpp"

#include "bindings/docker/exec/request.hpp"
#include "bindings/docker/short_id.hpp"
#include "host/runtime/declare/value_of.hpp"
#include "host/runtime/fiber/event.hpp"

namespace opshost::docker {

namespace {

constexpr Duration kTrackedPollInterval = std::chrono::milliseconds(500);
/// Shown to the operator, who then decides about the change; the journal's note is shown beside it.
constexpr const char* kForgotten = "the engine has no record of it: it ended minutes ago, or its container stopped";
constexpr const char* kOverwritten =
    "the engine reports exit code 126, as it does for any program that writes output after its connection is lost; it "
    "may still run";

/// The script's own connection to that engine. Opens a new one if that needs no ssh connection.
std::shared_ptr<Connection> connection_of(const TrackedNote& note) {
  if (auto known = Connection::find(note.engine)) return known;
  if (note.via) {
    throw Error("docker.unreachable", "the engine " + note.engine + " is reached through " + *note.via +
                                          ", which the script has not connected to yet: open that connection first");
  }
  ConnectOptions options;
  if (note.endpoint.starts_with("tcp://")) options.tls = note.tls;
  options.ca_file = note.ca_file;
  options.cert_file = note.cert_file;
  options.key_file = note.key_file;
  options.verify = note.verify;
  return connection_for(note.endpoint, options);
}

std::string shown(const TrackedNote& note) {
  return "the program that was run in container " + note.container + " (exec " + short_id(note.exec_id) + ")";
}

TrackedAnswer answer_of(const TrackedNote& note, const ExecStatus& status) {
  if (!status.exit_code) return {.state = RunState::never_began};
  if (may_hide_exit_code(status)) return {.reason = kOverwritten};
  CommandResult result;
  result.exit_code = *status.exit_code;
  result.exec_id = note.exec_id;
  if (note.accept && !accepts(*note.accept, result.exit_code)) {
    throw Error("docker.exit", shown(note) + " ended with exit code " + std::to_string(result.exit_code) +
                                   " after opshost had exited; its output is unknown")
        .on(note.engine)
        .during("Container:run")
        .with(value_of(result));
  }
  return {.state = RunState::ended, .result = std::move(result)};
}

}  // namespace

Value tracked_note(const Container& container, const std::string& exec_id, const AcceptedCodes& accept) {
  const auto& connection = *container.engine();
  TrackedNote note{.exec_id = exec_id, .container = container.name(), .engine = connection.name()};
  note.endpoint = connection.endpoint().text;
  if (const auto& files = connection.endpoint().tls) {
    note.tls = true;
    if (!files->ca.empty()) note.ca_file = files->ca;
    if (!files->certificate.empty()) note.cert_file = files->certificate;
    if (!files->key.empty()) note.key_file = files->key;
    note.verify = files->verify;
  }
  note.via = connection.via_name();
  if (const auto* codes = std::get_if<ExitCodeList>(&accept)) note.accept = *codes;
  return value_of(note);
}

Awaitable<TrackedAnswer> ask_tracked(Call& call, TrackedNote note, AskOptions options) {
  const auto connection = connection_of(note);
  for (;;) {
    const auto status = co_await find_exec(call, connection, note.exec_id);
    if (!status) {
      co_return TrackedAnswer{.reason = kForgotten};
    }
    if (!status->running) co_return answer_of(note, *status);
    call.saw(shown(note) + " still runs");
    co_await pause_for(call, kTrackedPollInterval);
    if (call.stop().stopped()) {
      throw Error("wait.timeout",
                  "waited " + format_duration(options.timeout) + " for " + shown(note) + ", which still runs")
          .on(note.engine);
    }
  }
}

}  // namespace opshost::docker
