#include "host/runtime/natives/test/test_natives.hpp"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>

#include "host/runtime/base/os/replace_file.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/base/virtual_clock.hpp"
#include "host/runtime/declare/seam.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/lua/error_object.hpp"
#include "host/runtime/lua/line_hook.hpp"
#include "host/runtime/lua/protect.hpp"
#include "host/runtime/lua/sandbox/sandbox.hpp"
#include "host/runtime/natives/declaration_tables.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/natives.hpp"

namespace opshost::lua {

namespace {

void open_seam() {
  seam = [](lua_State* state, const FunctionInfo& function) {
    push_natives(state);
    lua_getfield(state, -1, "seam");
    lua_replace(state, -2);
    lua_insert(state, -2);
    push_declaration(state, function);
    lua_call(state, 2, 1);
  };
}

void use_virtual_clock(Duration since_epoch) {
  // From a whole second, the times that Lua computes are rounded alike in every process.
  virtual_clock = {.now = std::chrono::ceil<std::chrono::seconds>(Clock::now()),
                   .date = std::chrono::system_clock::time_point(since_epoch)};
}

// Blocks the loop, so that nothing else happens while the test answers. The test sends nothing unasked.
std::string ask_test(int socket, const std::string& line) {
  std::string reply;
  bool is_open = write_all(socket, line + "\n") == 0;
  while (is_open && !reply.ends_with('\n')) {
    std::array<char, 16384> part{};
    const auto size = ::read(socket, part.data(), part.size());
    if (size > 0) reply.append(part.data(), static_cast<std::size_t>(size));
    is_open = size > 0 || (size < 0 && errno == EINTR);
  }
  if (is_open) return reply;
  // An error could be caught by the script.
  (void)write_all(STDERR_FILENO, "opshost: --mock-fd is for `opshost test`, and no test answers there\n");
  ::_exit(1);
}

void write_private_file(const std::string& path, const std::string& text) {
  if (const int failure = replace_file(path, text); failure != 0)
    throw Error("script.not_writable", "cannot write " + path + ": " + errno_text(failure));
}

void check_recording_path(const std::string& path) {
  std::error_code ignored;
  std::string header;
  if (std::filesystem::is_regular_file(path, ignored) && std::getline(std::ifstream(path), header) &&
      header.find(R"("format":"opshost recording")") == std::string::npos) {
    throw Error("script.exists", path + " exists and is not a recording; give --record another file");
  }
  const bool is_folder = std::filesystem::is_directory(path, ignored);
  const auto folder = std::filesystem::absolute(path, ignored).parent_path();
  if (!is_folder && ::access(folder.c_str(), W_OK) == 0) return;
  throw Error("script.not_writable", "cannot write " + path + ": " + errno_text(is_folder ? EISDIR : errno));
}

/// Chunk name -> how often each line has run.
using LineCounts = std::map<std::string, std::vector<std::int64_t>>;
LineCounts& line_counts() {
  static LineCounts counts;
  return counts;
}
LineCounts take_line_counts() { return std::exchange(line_counts(), {}); }

void count_lines(const RawValue& any) {
  set_line_hook(any.state, [](lua_State* state, lua_Debug* frame) {
    lua_getinfo(state, "S", frame);
    if (frame->source[0] != '@' || frame->currentline < 1) return;
    auto& counts = line_counts()[frame->source];
    const auto line = static_cast<std::size_t>(frame->currentline);
    if (counts.size() < line) counts.resize(line);
    ++counts[line - 1];
  });
}

}  // namespace

int add_test_natives(lua_State* state) {
  static const Module module = [] {
    Module natives("", "");
    natives.observe("open_seam", open_seam, {}, "Scripts get native.seam(fn, declaration) for each C++ function");
    natives.observe("use_virtual_clock", use_virtual_clock, {{"since_epoch"}}, "Start virtual time at this date");
    natives.observe("ask_test", ask_test, {{"socket"}, {"line"}}, "Send a line to the test, and return its reply");
    natives.observe("write_private_file", write_private_file, {{"path"}, {"text"}}, "Replace a file, with mode 0600");
    natives.observe("check_recording_path", check_recording_path, {{"path"}},
                    "Raise if no recording can be written there");
    natives.observe("count_lines", count_lines, {{"any"}}, "Begin to count how often each line of a script runs");
    natives.observe("take_line_counts", take_line_counts, {}, "The counts by chunk name; they begin again at 0");
    declare_child_natives(natives);
    return natives;
  }();
  push_natives(state);
  for (const auto& function : module.functions()) {
    push_callable(state, *function);
    lua_setfield(state, -2, function->name.c_str());
  }
  add_mock_natives(state);
  return 0;
}

void end_seam(lua_State* state) {
  if (seam == nullptr) return;
  const auto call = [](lua_State* inner) {
    push_natives(inner);
    lua_getfield(inner, -1, "end_seam");
    if (lua_isfunction(inner, -1)) lua_call(inner, 0, 0);
    return 0;
  };
  int count = 0;
  if (!protect(state, call, count)) log(Level::error, to_error(state, -1).message());
  seam = nullptr;
}

}  // namespace opshost::lua
