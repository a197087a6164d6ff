#pragma once
// What Tab offers at the prompt: names, methods, options of a call, hosts of the inventory, names that a server knows.
#include <string>
#include <string_view>
#include <vector>

#include "host/cli/check/complete/call_place.hpp"
#include "host/cli/check/source/names.hpp"
#include "host/runtime/base/completion.hpp"
#include "host/runtime/runtime.hpp"

namespace opshost::cli {

class ReplCompletion {
 public:
  /// `hosts`: hosts and groups of the inventory. `words`: the names of the prompt's commands (":save").
  ReplCompletion(Runtime& runtime, std::vector<std::string> hosts, std::vector<std::string> words)
      : runtime_(runtime), hosts_(std::move(hosts)), words_(std::move(words)) {}

  Completion complete(std::string_view text);

 private:
  /// The declarations that the text needs.
  class Known;

  [[nodiscard]] Completion complete_help(std::string_view text);
  [[nodiscard]] Completion complete_lua(std::string_view text);
  [[nodiscard]] Completion complete_member(const CallPlace& place, const Known& known);
  [[nodiscard]] Completion complete_text(const CallPlace& place, const Known& known);
  [[nodiscard]] Completion ask_server(std::string_view kind, std::string_view owner, const std::string& name,
                                      std::string_view typed);

  Runtime& runtime_;
  std::vector<std::string> hosts_;
  std::vector<std::string> words_;
};

}  // namespace opshost::cli
