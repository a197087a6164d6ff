#include "bindings/docker/files/file_commands.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>

#include "bindings/docker/exec/exec.hpp"
#include "bindings/docker/files/memory_mounts.hpp"

namespace opshost::docker {

namespace {

/// Lists the directory $1, with $2 everything below it. Names may contain any character but NUL. Skips entries deleted
/// meanwhile. An entry or directory that cannot be read is an error.
constexpr const char* kList =
    "recursive=$2\n"
    "there() { [ -e \"./$1\" ] || [ -L \"./$1\" ]; }\n"
    "show() {\n"
    "  [ -r . ] || { echo \"$PWD: permission denied\" >&2; return 1; }\n"
    "  for name in .* *; do\n"
    "    if [ \"$name\" = . ] || [ \"$name\" = .. ] || ! there \"$name\"; then continue; fi\n"
    "    target=\n"
    "    if [ -L \"./$name\" ]; then target=$(readlink \"./$name\"); fi\n"
    "    if stat -c '%f %s %Y %u %g %U %G' \"./$name\"; then\n"
    "      printf '%s%s\\0%s\\0' \"$1\" \"$name\" \"$target\"\n"
    "    elif there \"$name\"; then return 1\n"
    "    else continue\n"
    "    fi\n"
    "    if [ -z \"$recursive\" ] || [ -L \"./$name\" ] || [ ! -d \"./$name\" ]; then continue; fi\n"
    "    (if cd \"./$name\"; then show \"$1$name/\"; else ! there \"$name\"; fi) || return 1\n"
    "  done\n"
    "  return 0\n"
    "}\n"
    "cd \"$1\" && show ''\n";

constexpr const char* kDeleteOne = "if [ -d \"$1\" ] && [ ! -L \"$1\" ]; then rmdir \"$1\"; else rm \"$1\"; fi\n";

/// Reads a number and removes it with its separator; false: there is none.
template <class Number>
bool take(std::string_view& text, Number& number, int base, char behind) {
  const char* last = text.data() + text.size();
  const auto [end, problem] = std::from_chars(text.data(), last, number, base);
  if (problem != std::errc() || end == last || *end != behind) return false;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()) + 1);
  return true;
}

/// Takes the text before `behind`; false: there is no such character.
bool take(std::string_view& text, std::string& word, char behind) {
  const auto end = text.find(behind);
  if (end == std::string_view::npos) return false;
  word = text.substr(0, end);
  text.remove_prefix(end + 1);
  return true;
}

/// `stat` writes UNKNOWN for a number without a name.
std::optional<std::string> known_name(std::string name) {
  return name == "UNKNOWN" ? std::nullopt : std::optional(std::move(name));
}

/// The first entry of the list, which is removed; nullopt: it has another format.
std::optional<FileInfo> take_entry(std::string_view& text) {
  FileInfo info;
  unsigned mode = 0;
  std::int64_t modified = 0;
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;
  std::string owner;
  std::string group;
  std::string target;
  const bool fine = take(text, mode, 16, ' ') && take(text, info.size, 10, ' ') && take(text, modified, 10, ' ') &&
                    take(text, uid, 10, ' ') && take(text, gid, 10, ' ') && take(text, owner, ' ') &&
                    take(text, group, '\n') && take(text, info.name, '\0') && take(text, target, '\0');
  if (!fine) return std::nullopt;
  info.type = place::file_type(mode);
  info.mode = place::mode_text(mode);
  info.modified = static_cast<double>(modified);
  info.uid = uid;
  info.gid = gid;
  info.owner = known_name(std::move(owner));
  info.group = known_name(std::move(group));
  if (info.type == FileType::link) info.target = std::move(target);
  return info;
}

/// Throws Error("docker.not_found") if the engine sees that the path does not exist.
Awaitable<void> check_there(Call& call, Container& container, std::string path) {
  check_path(path);
  const bool unseen = co_await is_in_memory(call, container, path);
  if (unseen) co_return;
  const auto found = co_await container.exists(call, path);
  if (!found) throw no_such_path(container, path);
}

/// Runs a program with the path as its last argument.
Awaitable<CommandResult> run_on(Call& call, Container& container, std::vector<std::string> argv, std::string path) {
  co_await check_there(call, container, path);
  argv.push_back(std::move(path));
  Command command;
  command.argv = std::move(argv);
  RunOptions options;
  auto result = co_await container.run(call, std::move(command), std::move(options));
  co_return result;
}

}  // namespace

std::vector<FileInfo> entries_of(const std::string& output, const std::string& directory) {
  std::vector<FileInfo> entries;
  for (std::string_view rest = output; !rest.empty();) {
    const std::string_view before = rest;
    auto info = take_entry(rest);
    if (!info) {
      throw Error("docker.protocol", "listing " + describe(Value(directory)) + ", the container said " +
                                         describe(Value(std::string(before.substr(0, 80)))));
    }
    info->path = directory + (directory.ends_with('/') ? "" : "/") + info->name;
    entries.push_back(std::move(*info));
  }
  std::sort(entries.begin(), entries.end(), [](const auto& one, const auto& other) { return one.name < other.name; });
  return entries;
}

Awaitable<std::vector<FileInfo>> Container::list(Call& call, std::string path, ListFilesOptions options) {
  co_await check_there(call, *this, path);
  Command command;
  command.argv = {"/bin/sh", "-c", kList, "opshost", path, options.recursive ? "recursive" : ""};
  RunOptions plain;
  const auto result = co_await run(call, std::move(command), std::move(plain));
  const auto too_large = [&](const std::string& what) {
    return Error("docker.too_large",
                 "the list of " + describe(Value(path)) + " in container " + name_ + " has more than " + what)
        .on(engine_->name());
  };
  if (result.output_dropped > 0) throw too_large("16MiB: list a part of it with a command, using read");
  auto entries = entries_of(result.output, path);
  std::erase_if(entries, [&options](const FileInfo& entry) {
    return !place::is_listed(options, entry.name.substr(entry.name.rfind('/') + 1));
  });
  if (entries.size() > options.max_entries) {
    throw too_large("max_entries = " + std::to_string(options.max_entries) +
                    " entries: raise it, or narrow the list with match");
  }
  co_return entries;
}

Awaitable<std::string> Container::checksum(Call& call, std::string path, place::ChecksumOptions options) {
  std::vector<std::string> argv = {place::name_of(options.algorithm) + "sum", "--"};
  const auto result = co_await run_on(call, *this, std::move(argv), std::move(path));
  co_return place::checksum_in(result.output);
}

Awaitable<void> Container::chmod(Call& call, std::string path, std::string mode) {
  place::parse_mode(mode);
  std::vector<std::string> argv = {"chmod", std::move(mode)};
  co_await run_on(call, *this, std::move(argv), std::move(path));
}

void check_path_to_delete(const std::string& path) {
  check_path(path);
  if (path.find_first_not_of('/') == std::string::npos) {
    throw Error("usage.argument", "path is " + describe(Value(path)) + ", the root directory of the container");
  }
}

Awaitable<void> Container::delete_path(Call& call, std::string path, DeletePathOptions options) {
  check_path_to_delete(path);
  const bool unseen = co_await is_in_memory(call, *this, path);
  bool is_directory = false;
  if (!unseen) {
    const StatOptions link_itself{.follow = false};
    const auto found = co_await stat(call, path, link_itself);
    is_directory = found.type == FileType::directory;
  }
  Command command;
  command.argv = {is_directory ? "rmdir" : "rm", path};
  if (unseen) command.argv = {"/bin/sh", "-c", kDeleteOne, "opshost", path};
  if (options.recursive) command.argv = {"rm", "-r", path};
  RunOptions plain;
  co_await run(call, std::move(command), std::move(plain));
}

}  // namespace opshost::docker
