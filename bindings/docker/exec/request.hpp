#pragma once
// Requests for an exec in the Engine API: create, start, find it and end its processes.
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "bindings/docker/exec/exec.hpp"

namespace opshost::docker {

/// Environment variable of every program that run() starts, so that its processes can be found and ended.
inline constexpr const char* kMark = "OPSHOST_EXEC";

struct ExecRequest {
  std::vector<std::string> argv{};
  std::map<std::string, net::SecretText> env{};
  std::optional<std::string> cwd{};
  std::optional<std::string> user{};
  bool input = false;
  bool tty = false;
};

/// True for the code 126, which the engine also stores if it has failed to send output. The program may then still run.
inline bool may_hide_exit_code(const ExecStatus& status) { return status.exit_code == 126 && status.pid; }

/// Creates an exec and returns its id. The program does not run yet.
Awaitable<std::string> create_exec(Call& call, Container& container, ExecRequest request);

/// Starts it and returns the connection to the program; never nullptr. Throws Error("docker.protocol") for an answer
/// without a connection.
Awaitable<std::shared_ptr<net::HttpConnection>> start_exec(Call& call, Connection& engine, std::string id, bool tty);

/// Runs a short program in the container as root. Returns the first line of its stdout, or all of it if there is no
/// line end. Not recorded in the journal. `doing` is the call's status text meanwhile.
Awaitable<std::string> first_line_of(Call& call, Container& container, std::vector<std::string> argv,
                                     std::string doing);

/// Ends all processes in the container with the mark, and their descendants: SIGTERM, after `grace` SIGKILL.
/// Calls `found` with their number before the grace begins, and returns the number of those left. Throws Error with
/// docker.* if the container has no sh or grep, or does not answer.
Awaitable<int> end_marked(Call& call, std::shared_ptr<Container> container, std::string mark, Duration grace,
                          std::function<void(int count)> found);

}  // namespace opshost::docker
