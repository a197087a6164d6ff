#pragma once
// Lua's allocator, with a memory limit. A reserve allows reporting the error when the limit is reached.
#include <cstddef>
#include <memory>

#include "host/runtime/base/size.hpp"

namespace opshost::lua {

class SmallBlocks;
class Vm;

class Allocator {
 public:
  Allocator(Vm& vm, Size limit);
  ~Allocator();
  Allocator(const Allocator&) = delete;
  Allocator& operator=(const Allocator&) = delete;

  /// For lua_newstate; `self` is an Allocator.
  static void* allocate(void* self, void* block, std::size_t old_size, std::size_t new_size);

  [[nodiscard]] Vm& vm() const { return vm_; }
  [[nodiscard]] std::size_t used() const { return used_; }
  [[nodiscard]] std::size_t peak() const { return peak_; }

  /// True if a garbage collection is due: half of the memory left after the last one is used, or none is left. LuaJIT
  /// itself collects only when memory has doubled, so it would reach the limit with garbage in it.
  [[nodiscard]] bool wants_collection() const { return wants_collection_; }
  /// Call it after a full collection.
  void collected();
  /// Call it before the Lua state is closed: its small blocks are freed all at once, with this object.
  void leave_small_blocks() { leaves_small_blocks_ = true; }

 private:
  void ask_for_collection();
  void* resize(void* block, std::size_t old_size, std::size_t new_size);
  void* take(std::size_t size);
  void give_back(void* block, std::size_t size);

  /// Memory beyond the limit, for error objects, tracebacks and clean-ups.
  static constexpr std::size_t kReserve = 1U << 20U;

  Vm& vm_;
  std::unique_ptr<SmallBlocks> small_;
  std::size_t limit_;
  std::size_t collect_at_;
  std::size_t used_ = 0;
  std::size_t peak_ = 0;
  bool limit_hit_ = false;
  bool wants_collection_ = false;
  bool leaves_small_blocks_ = false;
};

}  // namespace opshost::lua
