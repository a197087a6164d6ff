#include "bindings/k8s/document.hpp"

#include <utility>

#include "host/runtime/base/text/text.hpp"

namespace opshost::k8s {

std::vector<std::string> warnings_of(const net::HttpAnswer& answer) {
  std::vector<std::string> warnings;
  for (const auto& [name, value] : answer.head().headers) {
    if (lower_case(name) == "warning") warnings.push_back(value);
  }
  return warnings;
}

Awaitable<Document> ask(Call& call, Connection& connection, Request request, OnBeginning on_beginning) {
  const auto answer = co_await connection.send(call, std::move(request));
  Document document{.content = {.error_code = kProtocol, .target = connection.cluster()}};
  if (const std::string* type = answer->head().header("Content-Type")) document.type = *type;
  document.warnings = warnings_of(*answer);
  auto beginning = co_await connection.read(call, *answer);
  if (on_beginning) on_beginning(beginning);
  document.content.text = co_await connection.read_all(call, *answer, std::move(beginning));
  co_return document;
}

}  // namespace opshost::k8s
