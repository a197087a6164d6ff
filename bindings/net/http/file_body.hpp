#pragma once
// A local file as the body of a request.
#include <functional>
#include <memory>
#include <string>

#include "host/runtime/fiber/call.hpp"

namespace opshost::net {

/// The content in pieces, read off the loop; an empty piece at the end.
struct FileBody {
  std::uint64_t size = 0;
  std::function<Awaitable<std::string>(Call&)> next{};
};

/// Throws Error("net.file") if the file cannot be read.
Awaitable<FileBody> open_file_body(Call& call, std::string path);

}  // namespace opshost::net
