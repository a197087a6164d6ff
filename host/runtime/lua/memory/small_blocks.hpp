#pragma once
// A slab allocator for the small blocks of the Lua heap: tables, short strings, closures. The rows of a large result
// are millions of them. malloc adds a header to each, and reads the neighbours of each that it frees.
// With malloc, a MySQL query of a million rows takes 0.9 s of user CPU time; with slabs, 0.5 s.
#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <new>

namespace opshost::lua {

/// Blocks of one size share pages. A page whose blocks are all free serves any size again. Pages come from the system
/// in regions, and go back with their region. For use on one thread.
class SmallBlocks {
 public:
  static constexpr std::size_t kLargest = 512;

  SmallBlocks() { current_.fill(&no_page_); }
  /// Frees all memory, blocks in use included.
  ~SmallBlocks();
  SmallBlocks(const SmallBlocks&) = delete;
  SmallBlocks& operator=(const SmallBlocks&) = delete;

  /// `size`: 1 to kLargest. nullptr: the system has no memory left.
  void* take(std::size_t size) {
    const std::size_t steps = steps_of(size);
    const bool is_full = current_[steps]->free == nullptr && current_[steps]->fresh + steps * kStep > kPageSize;
    if (is_full && !change_page(steps)) return nullptr;
    Page& page = *current_[steps];
    ++page.used;
    if (FreeBlock* const block = page.free) {
      page.free = block->next;
      return block;
    }
    void* const block = reinterpret_cast<char*>(&page) + page.fresh;  // the blocks follow the page's header
    page.fresh += steps * kStep;
    return block;
  }

  void give_back(void* block) {
    Page& page = page_of(block);
    page.free = new (block) FreeBlock{page.free};
    if (--page.used == 0 || page.state == State::full) gained_room(page);
  }

  /// Bytes that are mapped now.
  [[nodiscard]] std::size_t mapped() const { return regions_.size() * kRegionSize; }

 private:
  static constexpr std::size_t kStep = 16;
  static constexpr std::size_t kSizes = kLargest / kStep + 1;
  static constexpr std::size_t kPageSize = std::size_t{64} << 10;
  static constexpr std::size_t kPagesOfRegion = 32;
  static constexpr std::size_t kRegionSize = kPageSize * kPagesOfRegion;

  struct FreeBlock {
    FreeBlock* next;
  };
  struct Region {
    char* memory = nullptr;
    std::size_t made = 0;  ///< number of pages made so far; the rest was never touched
    std::size_t used = 0;  ///< number of pages with blocks
  };
  enum class State : std::uint8_t { full, current, has_room, empty };
  struct Page {
    FreeBlock* free = nullptr;
    std::size_t fresh = kPageSize;  ///< where the memory begins that was never used
    std::size_t used = 0;           ///< number of blocks in use
    std::size_t steps = 0;          ///< size of its blocks
    State state = State::full;
    Region* region = nullptr;
    Page* next = nullptr;  ///< in the list of its state and size
    Page* previous = nullptr;
  };

  static constexpr std::size_t steps_of(std::size_t size) { return (size + kStep - 1) / kStep; }
  static Page& page_of(void* block) {
    // Pages are aligned to their size.
    const std::size_t offset = reinterpret_cast<std::uintptr_t>(block) % kPageSize;
    return *reinterpret_cast<Page*>(static_cast<char*>(block) - offset);
  }

  /// Replaces the current page of this size, which is full. False: there is no memory.
  bool change_page(std::size_t steps);
  Page* take_empty_page();
  bool add_region();
  /// The page was full and has room now, or has no block in use any more.
  void gained_room(Page& page);
  void unmap_spare_regions();
  static void link(Page*& list, Page& page);
  static void unlink(Page*& list, Page& page);

  Page no_page_;  ///< always full
  std::array<Page*, kSizes> current_{};
  std::array<Page*, kSizes> with_room_{};
  Page* empty_ = nullptr;
  std::list<Region> regions_;  ///< only the last one has pages to be made
  std::size_t regions_in_use_ = 0;
};

}  // namespace opshost::lua
