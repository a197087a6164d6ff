#include "host/runtime/lua/memory/small_blocks.hpp"

#include <sys/mman.h>

#include <memory>

namespace opshost::lua {

namespace {

/// Maps `size` bytes that are aligned to their size. nullptr: there is no memory.
char* map_aligned(std::size_t size) {
  std::size_t room = 2 * size;
  void* const mapped = ::mmap(nullptr, room, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (mapped == MAP_FAILED) return nullptr;
  void* rest = mapped;
  auto* const aligned = static_cast<char*>(std::align(size, size, rest, room));
  if (aligned != mapped) ::munmap(mapped, 2 * size - room);
  ::munmap(aligned + size, room - size);
  return aligned;
}

}  // namespace

SmallBlocks::~SmallBlocks() {
  for (const Region& region : regions_) ::munmap(region.memory, kRegionSize);
}

void SmallBlocks::link(Page*& list, Page& page) {
  page.previous = nullptr;
  page.next = list;
  if (list != nullptr) list->previous = &page;
  list = &page;
}

void SmallBlocks::unlink(Page*& list, Page& page) {
  (page.previous == nullptr ? list : page.previous->next) = page.next;
  if (page.next != nullptr) page.next->previous = page.previous;
}

bool SmallBlocks::change_page(std::size_t steps) {
  Page* page = with_room_[steps];
  if (page != nullptr) {
    unlink(with_room_[steps], *page);
  } else {
    page = take_empty_page();
    if (page == nullptr) return false;
    page->steps = steps;
  }
  current_[steps]->state = State::full;
  page->state = State::current;
  current_[steps] = page;
  return true;
}

SmallBlocks::Page* SmallBlocks::take_empty_page() {
  constexpr std::size_t kHeader = steps_of(sizeof(Page)) * kStep;
  Page* page = empty_;
  if (page != nullptr) {
    unlink(empty_, *page);
  } else {
    if ((regions_.empty() || regions_.back().made == kPagesOfRegion) && !add_region()) return nullptr;
    Region& region = regions_.back();
    page = new (region.memory + kPageSize * region.made++) Page;
    page->region = &region;
  }
  if (page->region->used++ == 0) ++regions_in_use_;
  page->free = nullptr;
  page->fresh = kHeader;
  return page;
}

bool SmallBlocks::add_region() {
  char* const memory = map_aligned(kRegionSize);
  if (memory == nullptr) return false;
  try {
    regions_.push_back({.memory = memory});
  } catch (const std::bad_alloc&) {
    ::munmap(memory, kRegionSize);
    return false;
  }
  // In a large heap, page faults and TLB misses cost more than the rounding to huge pages. Only advice: it may fail.
  constexpr std::size_t kRegionsOfSmallHeap = 8;
  if (regions_.size() > kRegionsOfSmallHeap) ::madvise(memory, kRegionSize, MADV_HUGEPAGE);
  return true;
}

void SmallBlocks::gained_room(Page& page) {
  if (page.state == State::full) {
    link(with_room_[page.steps], page);
    page.state = State::has_room;
  }
  if (page.used > 0) return;
  if (page.state == State::current) {
    current_[page.steps] = &no_page_;
  } else {
    unlink(with_room_[page.steps], page);
  }
  link(empty_, page);
  page.state = State::empty;
  if (--page.region->used > 0) return;
  --regions_in_use_;
  unmap_spare_regions();
}

// The heap doubles between two collections, so it soon needs as many regions again as it uses.
void SmallBlocks::unmap_spare_regions() {
  const std::size_t wanted = 2 * regions_in_use_ + 2;
  for (auto region = regions_.begin(); region != regions_.end() && regions_.size() > wanted;) {
    if (region->used > 0) {
      ++region;
      continue;
    }
    for (std::size_t i = 0; i < region->made; ++i) unlink(empty_, page_of(region->memory + kPageSize * i));
    ::munmap(region->memory, kRegionSize);
    region = regions_.erase(region);
  }
}

}  // namespace opshost::lua
