#include "host/runtime/base/file_effects.hpp"

#include <algorithm>

namespace opshost {

const std::vector<FileEffect>& file_effects() {
  // Stored runs have these names, so a renamed function keeps its former name here. Client is ZooKeeper's.
  static const std::vector<FileEffect> effects{
      {.action = "read", .functions = {"local.read_file", "Host:read_file", "Container:read_file"}},
      {.action = "checksum", .functions = {"local.checksum", "Host:checksum", "Container:checksum"}},
      {.action = "stat", .functions = {"local.stat", "Host:stat", "Container:stat"}},
      {.action = "stat", .functions = {"local.exists", "Host:exists", "Container:exists"}},
      {.action = "download", .functions = {"Host:get"}, .options = 3},
      {.action = "write",
       .functions = {"local.write_file", "Host:write_file"},
       .content = 2,
       .options = 3,
       .is_staged = true},
      {.action = "write", .functions = {"Container:write_file", "Pod:write_file"}, .content = 2, .options = 3},
      {.action = "upload", .functions = {"Host:put"}, .path = 2, .source = 1, .options = 3, .is_staged = true},
      {.action = "append", .functions = {"local.append_file", "Host:append_file"}, .content = 2, .options = 3},
      {.action = "edit", .functions = {"local.edit", "Host:edit", "Container:edit"}, .options = 3},
      {.action = "rename", .functions = {"local.rename", "Host:rename"}, .path = 2, .source = 1, .options = 3},
      {.action = "mkdir", .functions = {"local.mkdir", "Host:mkdir", "Container:mkdir"}},
      {.action = "chmod", .functions = {"local.chmod", "Host:chmod", "Container:chmod"}, .options = 3},
      {.action = "delete", .functions = {"local.delete", "Host:delete", "Container:delete_path"}},
      {.action = "run", .functions = {"local.run", "Host:run", "Container:run", "Pod:run"}, .path = 0},
      // A pod sends all its reads as Object:ask.
      {.action = "query", .functions = {"local.read", "Host:read", "Container:read", "Object:ask"}, .path = 0},

      {.action = "read", .functions = {"Client:get", "Client:find_node"}},
      {.action = "stat", .functions = {"Client:exists"}},
      {.action = "set_node", .functions = {"Client:set", "Client:create"}, .content = 2},
      {.action = "ensure_node", .functions = {"Client:ensure_path"}},
      {.action = "delete", .functions = {"Client:delete"}},
      {.action = "transaction", .functions = {"Client:transaction"}, .path = 0},
  };
  return effects;
}

std::size_t new_content_position(std::string_view function) {
  for (const auto& effect : file_effects()) {
    // Appended text may have the same secrets as a whole file, so it is hidden in the same way.
    const bool takes_content = effect.action == "write" || effect.action == "append";
    if (takes_content && std::ranges::contains(effect.functions, function)) return effect.content;
  }
  return 0;
}

}  // namespace opshost
