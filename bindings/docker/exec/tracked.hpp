#pragma once
// Finds out what became of programs in containers whose end was missed. The journal stores what is needed to ask the
// engine on a resume.
#include <memory>
#include <optional>
#include <string>

#include "bindings/docker/exec/exec.hpp"

namespace opshost::docker {

/// What a later process needs to ask the engine about a run. Contains no secrets. If the engine is behind an ssh
/// connection, the script has to open that first.
struct TrackedNote {
  std::string module = "docker";
  std::string kind = "run";
  std::string exec_id{};
  std::string container{};
  std::string engine{};
  std::string endpoint{};
  bool tls = false;
  std::optional<std::string> ca_file{};
  std::optional<std::string> cert_file{};
  std::optional<std::string> key_file{};
  bool verify = true;
  std::optional<std::string> via{};
  std::optional<ExitCodeList> accept{};
};
OPSHOST_RECORD(TrackedNote, "What is needed to ask an engine about a program in a container", (module, "who asks"),
               (kind, "\"run\""), (exec_id, "the engine's id for the run"), (container, "the name of the container"),
               (engine, "name of the engine in messages"), (endpoint, "its endpoint"), (tls, "over TLS"),
               (ca_file, "file of trusted CA certificates"), (cert_file, "file of the client certificate"),
               (key_file, "file of its key"), (verify, "whether to verify the engine's certificate"),
               (via, "the host to go through"), (accept, "exit codes that count as success; default is all"))

/// Key of the journal's note for resumes.
inline constexpr std::string_view kTrackedNote = "tracked";
inline constexpr std::string_view kUntrackedNote = "untracked";

Value tracked_note(const Container& container, const std::string& exec_id, const AcceptedCodes& accept);

enum class RunState : std::uint8_t { never_began, running, ended, unknown };
OPSHOST_ENUM(RunState, "State of a program", (never_began, "never_began"), (running, "running"), (ended, "ended"),
             (unknown, "unknown"))

struct TrackedAnswer {
  RunState state = RunState::unknown;
  std::optional<std::string> reason{};
  std::optional<CommandResult> result{};
};
OPSHOST_RECORD(TrackedAnswer, "The result of a program whose end was missed", (state, "its state"),
               (reason, "why the result is unknown"), (result, "its exit code, if it ended; its output is lost"))

struct AskOptions {
  Duration timeout = std::chrono::seconds(60);
};
OPSHOST_RECORD(AskOptions, "Options for asking", (timeout, "timeout for a program that still runs"))

/// Waits for its end. Throws docker.exit for an exit code that is not in `accept`, wait.timeout, and the errors of
/// asking the engine.
Awaitable<TrackedAnswer> ask_tracked(Call& call, TrackedNote note, AskOptions options);

}  // namespace opshost::docker
