#pragma once
// The coordinator's end of the connection to a shard of a fleet (host/runtime/journal/fleet/messages.hpp).
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bindings/k8s/object.hpp"
#include "bindings/net/http/web_socket.hpp"
#include "host/runtime/base/secrets/secret.hpp"

namespace opshost::k8s {

struct Assignment {
  std::string name{};
  std::string journal{};
  std::string program{};
  std::map<std::string, std::string> files{};
  std::vector<std::string> variables{};
  std::map<std::string, Secret> secrets{};
  Any work{};
};
OPSHOST_RECORD(Assignment, "What a shard gets", (name, "\"shard 3\"", required),
               (journal, "the folder of its journal", required), (program, "opshost in the pod", required),
               (files, "their contents, by their paths"), (variables, "names of environment variables"),
               (secrets, "by their references"), (work, "the content of the message `begin`"))

/// One process of a shard. A handle, so that no journal has the assignment among the arguments of a change.
class Shard {
 public:
  explicit Shard(Assignment assignment) : assignment_(std::move(assignment)) {}

  [[nodiscard]] const std::string& subject() const { return assignment_.name; }
  [[nodiscard]] const Assignment& assignment() const { return assignment_; }
  /// Sends a message without text; before the shard has begun, right after that.
  void tell(const std::string& word);
  /// Call it after the message `begin`.
  void has_begun(const std::shared_ptr<net::WebSocket>& socket);

 private:
  Assignment assignment_;
  std::weak_ptr<net::WebSocket> socket_;
  std::vector<std::string> untold_;
};

struct ServeOptions {
  std::string container{};
  Callback<std::string, std::string> on_event{};
  Duration timeout = std::chrono::hours(24 * 365);
};
OPSHOST_RECORD(ServeOptions, "How to serve a shard", (container, "its container", required),
               (on_event, "called with \"begun\", \"out\", \"err\" or \"host\", and a text", required),
               (timeout, "timeout"))

/// Runs the shard in the pod and keeps its journal. Returns its exit code, or "signal N". After any error it may still
/// run, until its lease ends.
Awaitable<std::string> serve_shard(Call& call, std::shared_ptr<Object> pod, std::shared_ptr<Shard> shard,
                                   ServeOptions options);

}  // namespace opshost::k8s
