// Memory for the small blocks of the Lua heap.
#include "host/runtime/lua/memory/small_blocks.hpp"

#include <doctest/doctest.h>

#include <cstring>
#include <random>
#include <vector>

using opshost::lua::SmallBlocks;

namespace {

struct Block {
  unsigned char* bytes;
  std::size_t size;
  unsigned char content;
};

bool is_whole(const Block& block) {
  for (std::size_t i = 0; i < block.size; ++i) {
    if (block.bytes[i] != block.content) return false;
  }
  return true;
}

}  // namespace

TEST_CASE("blocks of any size keep their content while others come and go") {
  SmallBlocks memory;
  std::vector<Block> blocks;
  std::mt19937 random(1);
  std::size_t broken = 0;
  for (const std::size_t wanted : {20'000UL, 100UL, 60'000UL, 0UL, 5'000UL, 0UL}) {
    while (blocks.size() != wanted) {
      if (blocks.size() < wanted && random() % 4 != 0) {
        const std::size_t size = 1 + random() % SmallBlocks::kLargest;
        const auto content = static_cast<unsigned char>(random());
        auto* const bytes = static_cast<unsigned char*>(memory.take(size));
        std::memset(bytes, content, size);
        blocks.push_back({bytes, size, content});
      } else if (!blocks.empty()) {
        std::swap(blocks[random() % blocks.size()], blocks.back());
        if (!is_whole(blocks.back())) ++broken;
        memory.give_back(blocks.back().bytes);
        blocks.pop_back();
      }
    }
  }
  CHECK(broken == 0);
}

TEST_CASE("blocks are aligned like those of malloc") {
  SmallBlocks memory;
  for (std::size_t size = 1; size <= SmallBlocks::kLargest; ++size) {
    CHECK(reinterpret_cast<std::uintptr_t>(memory.take(size)) % alignof(std::max_align_t) == 0);
  }
}

TEST_CASE("memory of blocks that were freed serves other sizes, and goes back to the system") {
  constexpr std::size_t kBytes = std::size_t{32} << 20;
  SmallBlocks memory;
  std::vector<void*> blocks;
  for (const std::size_t size : {64UL, 500UL}) {
    for (std::size_t i = 0; i < kBytes / size; ++i) blocks.push_back(memory.take(size));
    CHECK(memory.mapped() < kBytes * 9 / 8);
    for (void* const block : blocks) memory.give_back(block);
    blocks.clear();
    CHECK(memory.mapped() <= kBytes / 8);
  }
}

TEST_CASE("holes between blocks that stay are filled before more memory is mapped") {
  SmallBlocks memory;
  std::vector<void*> blocks(200'000);
  for (void*& block : blocks) block = memory.take(96);
  const std::size_t mapped = memory.mapped();
  for (std::size_t i = 0; i < blocks.size(); i += 2) memory.give_back(blocks[i]);
  for (std::size_t i = 0; i < blocks.size(); i += 2) blocks[i] = memory.take(96);
  CHECK(memory.mapped() == mapped);
}
