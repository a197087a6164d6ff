#include "host/cli/bundle/bundle_contents.hpp"

#include <algorithm>

#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/declare/convert.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::cli {

namespace {

namespace fs = std::filesystem;

/// The file under its own name, also if it is a link, in the canonical path of its folder.
fs::path placed(const fs::path& name) { return fs::canonical(fs::absolute(name).parent_path()) / name.filename(); }

/// opshost refuses scripts and inventories that others may write to.
fs::perms permissions_like(const fs::path& file) { return fs::status(file).permissions() & fs::perms(0755); }

std::vector<std::string> texts_in(const Value& record, std::string_view name) {
  std::vector<std::string> texts;
  if (const auto* list = record.field(name)->get_if<ValueList>()) {
    for (const auto& text : *list) texts.push_back(*text.get_if<std::string>());
  }
  return texts;
}

std::string with_commas(const std::vector<std::string>& names) {
  std::string text;
  for (const auto& name : names) text += (text.empty() ? "" : ",") + printable(name);
  return text;
}

Value bundled_inventory(Runtime& runtime, const std::string& name, const std::vector<std::string>& variables) {
  lua_State* state = runtime.vm().state();
  const auto push = [&](lua_State* inner) {
    lua::push_internal(inner, "bundled_inventory");
    lua_pushlstring(inner, name.data(), name.size());
    lua::push_value(inner, ValueList(variables.begin(), variables.end()));
    return 3;
  };
  if (int count = 0; !lua::protect(state, push, count)) throw lua::to_error(state, -1);
  Value bundled;
  const auto outcome = runtime.run_prepared(
      2, [&bundled](lua_State* thread, int results) { bundled = lua::value_from_lua(thread, results); });
  if (!outcome.returned) throw Error(outcome.error);
  return bundled;
}

/// Empty: the text is Lua. The message of the compiler is not shown, because it quotes the text.
std::string why_not_a_script(lua_State* state, const std::string& text) {
  const bool compiles = luaL_loadbufferx(state, text.data(), text.size(), "=", "t") == 0;
  lua_pop(state, 1);
  if (!compiles) return "is not valid Lua";
  auto at = text.find("PRIVATE KEY-----");
  if (const auto found = find_secret_values(text, TextKind::lua); !found.empty())
    at = std::min(at, found.front().begin);
  if (at == std::string::npos) return {};
  const auto before = std::string_view(text).substr(0, at);
  return "seems to have a secret in line " + std::to_string(std::ranges::count(before, '\n') + 1);
}

bool has_scripts(const fs::path& folder) {
  return std::ranges::any_of(fs::recursive_directory_iterator(folder, fs::directory_options::skip_permission_denied),
                             [](const auto& entry) { return entry.path().extension() == ".lua"; });
}

}  // namespace

bool is_in_folder(const fs::path& path, const fs::path& folder) {
  return std::ranges::mismatch(path, folder).in2 == folder.end();
}

std::string BundleContents::shown(const fs::path& path) const {
  return printable((is_in_folder(path, site_) ? path.lexically_relative(site_) : path).string());
}

void BundleContents::add(const fs::path& to, BundledFile file) {
  const auto [known, is_new] = files_.try_emplace(to, file);
  if (is_new || (known->second.text == file.text && known->second.source == file.source)) return;
  throw Error("bundle.failed", "two different files would be " + printable(to.string()) +
                                   " in the bundle; name only one of them with --inventory or --with");
}

void BundleContents::add_named(const std::string& name) {
  if (!fs::is_regular_file(name))
    throw Error("usage.option", "--with takes a file, and " + printable(name) + " is none; name each file by itself");
  const auto file = placed(name);
  taken_.insert(file);
  named_.insert(file);
  // Those of script libraries are added with their folder.
  if (is_in_folder(file, site_))
    add("site" / file.lexically_relative(site_), {.source = file, .permissions = permissions_like(file)});
}

void BundleContents::check_named() const {
  for (const auto& file : named_) {
    if (std::ranges::any_of(files_, [&file](const auto& entry) { return entry.second.source == file; })) continue;
    throw Error("usage.option", "--with takes a file of the site, and " + shown(file) + " is outside of " +
                                    printable(site_.string()) + "; copy it there first");
  }
}

std::string BundleContents::add_inventory(const std::string& name, const std::vector<std::string>& variables) {
  const auto bundled = bundled_inventory(runtime_, name, variables);
  const auto file = placed(name);
  // Each one from elsewhere gets a folder of its own, because the files of variables count for all in a folder.
  auto to = is_in_folder(file, site_)
                ? "site" / file.lexically_relative(site_)
                : fs::path("inventories") / std::to_string(++foreign_inventories_) / file.filename();
  if (to.extension() == ".ini" || to.extension() == ".cfg") to += ".yml";
  const auto permissions = permissions_like(file) & fs::perms(0644);
  add(to, {.text = text_field(bundled, "text"), .permissions = permissions});
  if (const auto* beside = bundled.field("beside")->get_if<ValueMap>()) {
    for (const auto& [path, text] : *beside)
      add(to.parent_path() / path, {.text = *text.get_if<std::string>(), .permissions = permissions});
  }
  taken_.insert(file);
  for (const auto& source : texts_in(bundled, "sources")) taken_.insert(placed(source));
  for (auto& variable : texts_in(bundled, "named")) variables_.insert(std::move(variable));
  if (const auto names = with_commas(texts_in(bundled, "secrets")); !names.empty())
    variables_left_ += "Left out of " + shown(file) + ", as secrets:\n  " + names + "\n";
  if (const auto names = with_commas(texts_in(bundled, "unknown")); !names.empty())
    variables_left_ += "Left out of " + shown(file) + ", unless --variables names them:\n  " + names + "\n";
  return to.lexically_relative("site").string();
}

// A script is never left out: a built-in one of the same name would run in its place.
void BundleContents::add_script(const fs::path& file, const fs::path& to) {
  if (named_.contains(file)) return add(to, {.source = file, .permissions = permissions_like(file)});
  auto text = lua::read_script_file(file.string()).text;
  if (const auto why = why_not_a_script(runtime_.vm().state(), text); !why.empty()) {
    throw Error("bundle.failed", shown(file) + " " + why + ", so no bundle was made; correct the file, or take it as " +
                                     "it is: --with " + printable(file.string()));
  }
  add(to, {.text = std::move(text), .permissions = permissions_like(file)});
}

bool BundleContents::add_folder(const fs::path& folder, const fs::path& to) {
  std::vector<fs::directory_entry> entries{fs::directory_iterator(folder), fs::directory_iterator()};
  std::sort(entries.begin(), entries.end());
  bool has_any = false;
  for (const auto& entry : entries) {
    const auto& path = entry.path();
    const bool is_hidden = path.filename().string().starts_with('.');
    const bool is_folder = fs::is_directory(entry.symlink_status());
    std::error_code leads_nowhere;
    if (!is_hidden && path.extension() == ".lua" && entry.is_regular_file(leads_nowhere)) {
      add_script(path, to / path.filename());
      has_any = true;
    } else if (taken_.contains(path)) {
      has_any = true;
    } else if (!is_hidden && !is_folder && entry.is_directory(leads_nowhere) && has_scripts(path)) {
      throw Error("bundle.failed", shown(path) + " is a link to a folder with scripts, so no bundle was made; " +
                                       "put a copy of that folder in its place");
    } else if (!is_folder) {
      files_left_.push_back(shown(path) + (entry.is_symlink() ? " (a link)" : ""));
    } else {
      const auto before = files_left_.size();
      const bool is_taken = !is_hidden && add_folder(path, to / path.filename());
      has_any = has_any || is_taken;
      if (is_taken) continue;
      // One line for a folder that stays behind as a whole.
      files_left_.resize(before);
      files_left_.push_back(shown(path) + "/");
    }
  }
  return has_any;
}

void BundleContents::add_scripts(const fs::path& folder, const fs::path& to) { add_folder(folder, to); }

std::string BundleContents::left_out() const {
  std::string text = files_left_.empty() ? "" : "Left out, unless --with names the file:\n";
  for (const auto& name : files_left_) text += "  " + name + "\n";
  return text + variables_left_;
}

}  // namespace opshost::cli
