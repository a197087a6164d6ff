#pragma once
// A whole answer of the server, as scripts get it.
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "bindings/k8s/connection.hpp"
#include "host/runtime/json/document.hpp"

namespace opshost::k8s {

/// The code of the error for an answer that is not JSON.
inline constexpr const char* kProtocol = "k8s.protocol";

struct Document {
  json::Document content{};
  std::string type{};
  std::vector<std::string> warnings{};
};
OPSHOST_RECORD(Document, "An answer of the server", (content, "the document"), (type, "its form"),
               (warnings, "headers `Warning`"))

std::vector<std::string> warnings_of(const net::HttpAnswer& answer);

/// Gets the first bytes of a body while the others still arrive.
using OnBeginning = std::function<void(std::string_view)>;

/// Sends the request and reads all of its answer. Throws what Connection::send throws.
Awaitable<Document> ask(Call& call, Connection& connection, Request request, OnBeginning on_beginning = nullptr);

}  // namespace opshost::k8s
