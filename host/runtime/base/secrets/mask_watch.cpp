#include "host/runtime/base/secrets/mask_watch.hpp"

#include <utility>

namespace opshost {

namespace {

thread_local MaskWatch* current_watch = nullptr;

}  // namespace

MaskWatch::MaskWatch(bool prevents) : outer_(std::exchange(current_watch, this)), prevents_(prevents) {}

MaskWatch::~MaskWatch() { current_watch = outer_; }

bool MaskWatch::allows_mask() {
  if (current_watch == nullptr) return true;
  current_watch->has_masked_ = !current_watch->prevents_;
  return current_watch->has_masked_;
}

}  // namespace opshost
