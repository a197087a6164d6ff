#include "bindings/local/files/temp_places.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "host/runtime/journal/store/private_files.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::local {

namespace {

void delete_place(const std::string& path) {
  std::error_code problem;
  std::filesystem::remove_all(path, problem);
  if (problem)
    log(Level::warn, "cannot delete the temporary " + path + ": " + problem.message() + "; delete it by hand");
}

}  // namespace

/// Never destroyed: a thread that hangs in the file system may still add a path while the process exits.
TempPlaces& TempPlaces::of_this_process() {
  static TempPlaces& places = *new TempPlaces;
  constexpr auto kAtExit = [] { of_this_process().delete_all(); };
  [[maybe_unused]] static const int registered = std::atexit(kAtExit) + std::at_quick_exit(kAtExit);
  return places;
}

void TempPlaces::add(std::string path) {
  const std::lock_guard lock(mutex_);
  if (deleted_) return delete_place(path);
  paths_.push_back(std::move(path));
}

void TempPlaces::keep(const std::string& path, const std::string& link) {
  const std::lock_guard lock(mutex_);
  std::error_code problem;
  const auto whole = std::filesystem::absolute(path, problem);
  if (!problem) std::filesystem::create_symlink(whole, link, problem);
  if (!problem) std::erase(paths_, path);
}

void TempPlaces::release(const std::string& prefix) {
  for (auto& path : journal::take_temp_paths(prefix)) add(std::move(path));
}

bool TempPlaces::has(const std::string& path) {
  std::error_code ignored;
  const auto wanted = std::filesystem::weakly_canonical(path, ignored).string() + "/";
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(paths_, [&](const std::string& own) {
    const auto place = std::filesystem::canonical(own, ignored).string();
    return !place.empty() && wanted.starts_with(place + "/");
  });
}

void TempPlaces::delete_all() {
  const std::lock_guard lock(mutex_);
  deleted_ = true;
  for (const auto& path : paths_) delete_place(path);
}

}  // namespace opshost::local
