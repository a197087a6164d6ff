#pragma once
// Unique tags in node names. They identify a node whose creation got no answer.
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "host/runtime/fiber/call.hpp"

namespace opshost::zk {

class Session;

/// "_c_<32 hexadecimal digits>-".
std::string new_tag();
/// The tag at the start of a node's name; empty if it has none.
std::string_view tag_of(std::string_view name);
/// Finds the sibling of `path` with the same tag. nullopt: the node was never created. Throws like get_children.
Awaitable<std::optional<std::string>> find_tagged(Call& call, std::shared_ptr<Session> session, std::string path);

}  // namespace opshost::zk
