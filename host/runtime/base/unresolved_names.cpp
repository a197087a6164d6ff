#include "host/runtime/base/unresolved_names.hpp"

#include <mutex>
#include <set>

namespace opshost::unresolved_names {

namespace {

struct Unresolved {
  std::mutex mutex;
  std::set<std::string> names;
};

Unresolved& unresolved() {
  static Unresolved all;
  return all;
}

}  // namespace

void note(const std::string& name, bool has_address) {
  auto& all = unresolved();
  const std::scoped_lock lock(all.mutex);
  if (has_address) {
    all.names.erase(name);
  } else {
    all.names.insert(name);
  }
}

bool has(const std::string& name) {
  auto& all = unresolved();
  const std::scoped_lock lock(all.mutex);
  return all.names.contains(name);
}

}  // namespace opshost::unresolved_names
