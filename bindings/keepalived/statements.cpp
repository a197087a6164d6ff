#include "bindings/keepalived/statements.hpp"

#include <algorithm>
#include <array>

#include "bindings/keepalived/reader.hpp"

namespace opshost::keepalived {

namespace {

const std::string kNoWord;

/// Their quotes and escapes are read as a shell does.
constexpr std::array<std::string_view, 18> kCommandKeywords{"script",
                                                            "notify",
                                                            "notify_master",
                                                            "notify_backup",
                                                            "notify_fault",
                                                            "notify_stop",
                                                            "notify_deleted",
                                                            "notify_master_rx_lower_pri",
                                                            "notify_up",
                                                            "notify_down",
                                                            "notify_fifo_script",
                                                            "vrrp_notify_fifo_script",
                                                            "startup_script",
                                                            "shutdown_script",
                                                            "quorum_up",
                                                            "quorum_down",
                                                            "misc_path",
                                                            "lvs_notify_fifo_script"};

}  // namespace

const std::string& Statement::keyword() const { return words.empty() ? kNoWord : words.front().text; }

const std::string& Statement::word(std::size_t position) const {
  return position < words.size() ? words[position].text : kNoWord;
}

std::optional<std::string> Tree::file_of(const Statement& statement) const {
  return statement.file == 0 ? std::nullopt : std::optional(files[statement.file]);
}

Words statement_words(std::string_view text) {
  const std::size_t begin = std::min(text.find_first_not_of(" \t"), text.size());
  const std::size_t end = std::min(text.find_first_of(" \t\"", begin), text.size());
  const auto keyword = text.substr(begin, end - begin);
  const bool is_command = std::ranges::contains(kCommandKeywords, keyword);
  return is_command ? command_words(text) : plain_words(text);
}

Tree read_statements(std::string_view text, const ConfOptions& options, MustStop must_stop) {
  return Reader(options, must_stop).read(text);
}

}  // namespace opshost::keepalived
