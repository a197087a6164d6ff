#include "bindings/k8s/known_clusters.hpp"

#include <fcntl.h>

#include <cerrno>
#include <fstream>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/journal/store/run_store.hpp"
#include "host/runtime/journal/store/shared_files.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::k8s {

std::optional<KnownCluster> known_cluster(const std::string& name, const std::optional<std::string>& id) {
  std::string path;
  try {
    path = journal::state_folder() + "/known_clusters";
  } catch (const Error&) {
    return std::nullopt;
  }
  // One cluster a line: its id, a space, the name of the context.
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    const auto space = line.find(' ');
    if (space != std::string::npos && line.substr(space + 1) == name) return KnownCluster{line.substr(0, space), path};
  }
  if (!id || name.contains('\n')) return std::nullopt;
  const Descriptor added(journal::open_state_file(path, O_WRONLY | O_APPEND));
  const int failure = added ? write_file(added.get(), *id + " " + name + "\n") : errno;
  if (failure != 0)
    log(Level::warn, "the cluster " + name + " cannot be recorded in " + path + ": " + errno_text(failure));
  return std::nullopt;
}

}  // namespace opshost::k8s
