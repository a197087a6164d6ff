#include "host/runtime/fiber/transfer.hpp"

#include <unordered_map>

namespace opshost {

namespace {

std::unordered_map<const Call*, const Transfer*>& transfers() {
  // Never destroyed: calls that were abandoned may end while the process exits.
  static auto& all = *new std::unordered_map<const Call*, const Transfer*>;
  return all;
}

}  // namespace

Transfer::Transfer(const Call& call, std::uint64_t total) : call_(&call), total_(total) { transfers()[call_] = this; }

Transfer::~Transfer() {
  const auto own = transfers().find(call_);
  if (own != transfers().end() && own->second == this) transfers().erase(own);
}

const Transfer* Transfer::of(const Call& call) {
  const auto found = transfers().find(&call);
  return found == transfers().end() ? nullptr : found->second;
}

}  // namespace opshost
