#pragma once
// The parts of long lists. Each part is requested while the one before it still arrives, so the server works while the
// script does. All parts of a list show the same moment, so it makes no difference when one is read.
#include <memory>
#include <string>
#include <vector>

#include "bindings/k8s/document.hpp"

namespace opshost::k8s {

class ListParts {
 public:
  /// The part that `token` names; empty: the first one, which `list` requests. Throws what ask() throws.
  /// The target of `list` must have a query, such as "?limit=500".
  Awaitable<Document> get(Call& call, std::shared_ptr<Connection> connection, Request list, std::string token);

 private:
  struct Ahead;

  static Awaitable<void> receive(std::shared_ptr<Ahead> part, std::shared_ptr<Connection> connection);
  void read_ahead(Call& call, const std::shared_ptr<Connection>& connection, Request request);
  /// nullptr: that part was not read ahead.
  std::shared_ptr<Ahead> take(const Request& request);

  std::vector<std::shared_ptr<Ahead>> ahead_;
};

}  // namespace opshost::k8s
