#pragma once
// How a command with `as_user` becomes that user.
#include <array>
#include <cstddef>
#include <map>
#include <string>

namespace opshost::ssh {

/// One way to write `sudo su`. sudoers compares the arguments, so a rule may allow only one of them.
struct SuForm {
  bool reads_stdin;   ///< it has no -c
  bool names_user;    ///< false: only for root
  bool has_password;  ///< with `reads_stdin`: it waits for sudo's prompt, so the form without one must be tried before
};

/// In the order in which they are tried.
inline constexpr std::array<SuForm, 5> kSuForms{{{.reads_stdin = false, .names_user = true, .has_password = false},
                                                 {.reads_stdin = true, .names_user = true, .has_password = false},
                                                 {.reads_stdin = true, .names_user = false, .has_password = false},
                                                 {.reads_stdin = true, .names_user = true, .has_password = true},
                                                 {.reads_stdin = true, .names_user = false, .has_password = true}}};

struct UserSwitch {
  /// Each program with its flags, for a shell; empty: it is not used.
  std::string sudo = "sudo";
  std::string su{};
  std::string doas{};
  bool is_login = false;  ///< the user's login shell starts the command
  bool has_password = false;
  bool sudo_needs_terminal = false;                       ///< see Connection
  std::map<std::string, std::size_t> refused_su_forms{};  ///< see Connection

  [[nodiscard]] bool is_sudo_su() const { return !sudo.empty() && !su.empty(); }
  /// True if sudo itself starts the program.
  [[nodiscard]] bool is_plain_sudo() const { return !sudo.empty() && su.empty() && !is_login; }
  [[nodiscard]] std::size_t su_form_number(const std::string& user) const {
    const auto found = refused_su_forms.find(user);
    return found == refused_su_forms.end() ? 0 : found->second;
  }
  [[nodiscard]] SuForm su_form(const std::string& user) const { return kSuForms.at(su_form_number(user)); }
};

}  // namespace opshost::ssh
