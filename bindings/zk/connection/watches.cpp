#include "bindings/zk/connection/watches.hpp"

namespace opshost::zk {

Awaitable<void> Watch::wait(Call& call, std::shared_ptr<Watch> watch) {
  while (!watch->fired_ && !watch->orphaned_ && !call.stop().stopped()) co_await watch->changed_.wait(call);
}

// The library also calls every watch when the state of the session changes.
void Watch::on_event(zhandle_t* /*handle*/, int type, int /*state*/, const char* /*path*/, void* context) {
  if (type == ZOO_SESSION_EVENT) return;
  const auto watch = static_cast<Watch*>(context)->shared_from_this();
  watch->home_.kept_.erase(watch);
  watch->event_ = type;
  watch->fire();
}

void Watch::fire() {
  fired_ = true;
  changed_.notify();
  if (react_) react_();
  const auto found = home_.set_.find({kind_, path_});
  if (found != home_.set_.end() && found->second.get() == this) home_.set_.erase(found);
}

std::shared_ptr<Watch> Watches::find(Watch::Kind kind, const std::string& path) const {
  const auto found = set_.find({kind, path});
  return found == set_.end() ? nullptr : found->second;
}

std::shared_ptr<Watch> Watches::add(Watch::Kind kind, const std::string& path) {
  return *kept_.insert(std::make_shared<Watch>(executor_, *this, kind, path)).first;
}

void Watches::is_set(const std::shared_ptr<Watch>& watch) {
  if (!watch->fired_ && !watch->orphaned_) set_[{watch->kind_, watch->path_}] = watch;
}

void Watches::forget(const std::shared_ptr<Watch>& watch) { kept_.erase(watch); }

void Watches::fire_all() {
  set_.clear();
  for (const auto& watch : std::exchange(kept_, {})) watch->fire();
}

void Watches::fire_set() {
  for (const auto& [key, watch] : std::exchange(set_, {})) watch->fire();
}

// The watches stay in kept_: the library uses their addresses until its handle is closed.
void Watches::orphan_all() {
  set_.clear();
  for (const auto& watch : kept_) {
    watch->orphaned_ = true;
    watch->changed_.notify();
  }
}

}  // namespace opshost::zk
