#pragma once
// Reads the files of ssh_config in ssh's order. Finds the lines that apply to a connection, and the first value of each
// keyword.
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "bindings/ssh/config/client_config.hpp"
#include "bindings/ssh/config/line.hpp"
#include "bindings/ssh/config/tokens.hpp"
#include "host/runtime/base/error.hpp"

namespace opshost::ssh {

/// Error "ssh.config" with the message "/root/.ssh/config:3: WHY".
Error config_refusal(const std::string& place, const std::string& why);

struct ConfigSetting {
  std::vector<std::string> words;  ///< never empty; one element for a value that is not split
  std::string place;
  [[nodiscard]] const std::string& word() const { return words.front(); }
};

class ConfigReader {
 public:
  /// Both arguments have to outlive the reader.
  ConfigReader(const ConfigRequest& request, const ThisMachine& machine);

  void read_files();
  /// Sets the canonical name of the host. Reads the files again if they ask for that: `Match final`.
  void set_host(const std::string& host);
  [[nodiscard]] bool wants_last_pass() const { return wants_last_pass_; }

  /// nullptr: not set.
  [[nodiscard]] const ConfigSetting* first(const std::string& keyword) const;
  /// For a keyword whose values are collected.
  [[nodiscard]] std::vector<ConfigSetting> added(const std::string& keyword) const;
  /// Values for tokens, as far as they are known at this point of the files.
  [[nodiscard]] TokenSource known() const;

 private:
  struct Source {
    bool guarded = false;    ///< refuse the file if others may write it
    bool of_system = false;  ///< relative Includes start in /etc/ssh
    bool applies = true;     ///< false: only search the file for `Match final`
    int depth = 0;
  };
  /// Whether the lines of the current block apply.
  struct Block {
    bool applies = true;
    std::string doubt;  ///< why this is unknown
  };

  bool read_file(const std::string& path, const Source& source);
  void add_line(std::string_view text, const std::string& path, std::size_t number, const Source& source);
  void check_blanks(std::string_view text, const ConfigLine& line, const std::string& path, std::size_t number) const;
  [[nodiscard]] bool matches_host_line(const std::vector<std::string>& patterns) const;
  void begin_match(const std::vector<std::string>& criteria, const std::string& place, const Source& source);
  void include(const ConfigLine& line, const std::string& place, const Source& source);
  void include_files(const std::string& pattern, const std::string& place, const Source& source);
  void refuse_misspelt(const std::string& keyword, const std::string& place) const;
  void add_setting(ConfigLine line, const std::string& place);
  [[nodiscard]] bool is_decided(const std::string& keyword) const;

  const ConfigRequest& request_;
  const ThisMachine& machine_;
  std::string host_;  ///< canonical name; empty: not known yet
  std::map<std::string, ConfigSetting> first_;
  std::map<std::string, std::vector<ConfigSetting>> added_;
  std::string ignored_unknown_;
  Block block_;
  bool wants_last_pass_ = false;
};

}  // namespace opshost::ssh
