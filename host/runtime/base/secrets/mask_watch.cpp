#include "host/runtime/base/secrets/mask_watch.hpp"

#include <utility>

namespace opshost {

namespace {

thread_local MaskWatch* current_watch = nullptr;

}  // namespace

MaskWatch::MaskWatch(Masks masks) : outer_(std::exchange(current_watch, this)), masks_(masks) {}

MaskWatch::~MaskWatch() { current_watch = outer_; }

Masks MaskWatch::current() { return current_watch == nullptr ? Masks::all : current_watch->masks_; }

void MaskWatch::note_mask() {
  if (current_watch != nullptr) current_watch->has_masked_ = true;
}

}  // namespace opshost
