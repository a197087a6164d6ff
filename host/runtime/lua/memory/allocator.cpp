#include "host/runtime/lua/memory/allocator.hpp"

#include <algorithm>
#include <cstdlib>
#include <cstring>

#include "host/runtime/base/os/address_limit.hpp"
#include "host/runtime/lua/interrupt.hpp"
#include "host/runtime/lua/memory/small_blocks.hpp"

namespace opshost::lua {

namespace {

/// With AddressSanitizer every block comes from malloc, so that each is checked.
#if defined(__SANITIZE_ADDRESS__)
constexpr std::size_t kLargestSmall = 0;
#elif defined(__has_feature)
constexpr std::size_t kLargestSmall = __has_feature(address_sanitizer) ? 0 : SmallBlocks::kLargest;
#else
constexpr std::size_t kLargestSmall = SmallBlocks::kLargest;
#endif

/// Above twice the limit: for pages that have just begun, and as much again for the path of the error.
constexpr std::size_t kSpareMapped = std::size_t{8} << 20U;

}  // namespace

Allocator::Allocator(Vm& vm, Size limit)
    : vm_(vm),
      small_(std::make_unique<SmallBlocks>()),
      limit_(within_address_limit(limit.bytes)),
      collect_at_(limit_ / 2) {}

Allocator::~Allocator() = default;

void* Allocator::take(std::size_t size) { return size <= kLargestSmall ? small_->take(size) : std::malloc(size); }

void Allocator::give_back(void* block, std::size_t size) {
  if (size > kLargestSmall || block == nullptr) return std::free(block);
  if (!leaves_small_blocks_) small_->give_back(block);
}

void* Allocator::resize(void* block, std::size_t old_size, std::size_t new_size) {
  if (block == nullptr) return take(new_size);
  if (old_size > kLargestSmall && new_size > kLargestSmall) return std::realloc(block, new_size);
  void* const moved = take(new_size);
  if (moved == nullptr) return nullptr;
  std::memcpy(moved, block, std::min(old_size, new_size));
  give_back(block, old_size);
  return moved;
}

void* Allocator::allocate(void* self, void* block, std::size_t old_size, std::size_t new_size) {
  auto& allocator = *static_cast<Allocator*>(self);
  if (new_size == 0) {
    allocator.give_back(block, old_size);
    allocator.used_ -= old_size;
    return nullptr;
  }
  const auto used = allocator.used_ - old_size + new_size;
  if (new_size > old_size) {
    // After the limit was hit, small blocks may use the reserve for the error path, but not the big block that hit it.
    const auto limit = allocator.limit_ + (allocator.limit_hit_ && new_size - old_size < kReserve / 8 ? kReserve : 0);
    // A few blocks that stay can hold many pages, which blocks of other sizes cannot use.
    const auto mapped = allocator.small_->mapped();
    const auto most_mapped = 2 * allocator.limit_ + kSpareMapped;
    const bool is_scattered = new_size <= kLargestSmall && mapped > most_mapped;
    if (used > limit || (is_scattered && (!allocator.limit_hit_ || mapped > most_mapped + kSpareMapped))) {
      allocator.limit_hit_ = true;
      allocator.ask_for_collection();
      return nullptr;
    }
    if (used > allocator.collect_at_) allocator.ask_for_collection();
    if (used + kReserve < allocator.limit_ && mapped <= most_mapped) allocator.limit_hit_ = false;
  }
  void* const result = allocator.resize(block, old_size, new_size);
  if (result == nullptr) return nullptr;
  allocator.used_ = used;
  allocator.peak_ = std::max(allocator.peak_, used);
  return result;
}

// Requests a collection for the script's next instruction: none is possible here, inside an allocation.
void Allocator::ask_for_collection() {
  if (wants_collection_) return;
  wants_collection_ = true;
  request_collection();
}

void Allocator::collected() {
  wants_collection_ = false;
  collect_at_ = used_ + (limit_ - std::min(used_, limit_)) / 2;
}

}  // namespace opshost::lua
