#pragma once
// What a call reads or changes. A plan uses it to find reads whose result an earlier planned change may alter.
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/base/description.hpp"

namespace opshost::gate {

struct Place {
  Reach reach = Reach::subject;
  std::string subject{};  ///< "host 10.0.0.7 > engine tcp://10.0.0.7:2376 > container web-1"
  std::string path{};     ///< a file or node in the subject, normalized; for an engine, a container's name
  bool destroys = false;  ///< the change deletes the subject itself
};

/// The subject of everything on the machine that opshost runs on.
inline constexpr std::string_view kThisMachine = "this machine";

/// `subject` and `path` as in journal::Intent.
Place place_of(const FunctionInfo& function, const std::string& subject, const std::string& path);

/// True if the change may alter the result of the read. A typed change affects its subject and everything inside it. A
/// command may change or read anything.
bool concerns(const Place& change, const Place& read);

/// The reads of one function: a fact, a guard, a step's `done` or `run`. Looks can be nested; `outer` gets the reads,
/// too.
struct Look {
  std::vector<Place> reads{};
  std::size_t stale = 0;  ///< the first planned change before one of the reads that may alter it; 0: none
  std::shared_ptr<Look> outer{};

  void add(const Place& read);
  void note_stale(std::size_t change);
};

}  // namespace opshost::gate
