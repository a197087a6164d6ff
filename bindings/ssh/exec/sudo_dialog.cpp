#include "bindings/ssh/exec/sudo_dialog.hpp"

#include <algorithm>
#include <sstream>

#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost::ssh {

namespace {

constexpr std::size_t kMostSaid = 300;
constexpr const char* kRejected = " rejects the password";

UserSwitch switch_of_method(const std::string& method) {
  UserSwitch how{.sudo = ""};
  std::string* part = &how.sudo;
  std::istringstream words(method);
  for (std::string word; words >> word;) {
    const std::string program = word.substr(word.rfind('/') + 1);
    if (program == "su") part = &how.su;
    if (program == "doas") part = &how.doas;
    how.is_login = how.is_login || word == "-" || word == "-l" || word == "--login" || word == "-i";
    *part += (part->empty() ? "" : " ") + shell_word(word);
  }
  return how;
}

}  // namespace

void refuse_unused_password(const std::optional<std::string>& as_user, const Secret& password) {
  if (as_user || password.empty()) return;
  throw Error("usage.argument",
              "`as_user_password` has no effect without `as_user`; add as_user = \"root\", or omit the password");
}

std::optional<std::string> method_text(const ConnectOptions& options) {
  if (!options.as_user_method) return std::nullopt;
  const auto* method = std::get_if<AsUserMethod>(&*options.as_user_method);
  if (method == nullptr) return std::get<std::string>(*options.as_user_method);
  std::string name;
  opshost_enum_choices(method, [&](AsUserMethod one, const char* its_name) {
    if (one == *method) name = its_name;
  });
  return name;
}

UserSwitch user_switch(const Connection& connection, const Secret& password) {
  const auto method = method_text(connection.options());
  UserSwitch how = method ? switch_of_method(*method) : UserSwitch();
  how.has_password = !password.empty() || !connection.options().as_user_password.empty();
  how.sudo_needs_terminal = connection.sudo_needs_terminal;
  how.refused_su_forms = connection.refused_su_forms;
  return how;
}

bool TerminalRetry::may_help(const Error& error) const {
  if (error.code() != "ssh.as_user" || error.message().ends_with(kRejected)) return false;
  return (!had_one_ && connection_.sudo_needs_terminal) || su_forms_ != connection_.refused_su_forms;
}

bool may_allow_bare_sudo(const Connection& connection, const Error& error) {
  return error.code() == "ssh.as_user" && user_switch(connection).is_plain_sudo() &&
         !error.message().ends_with(kRejected);
}

// A refusal of sudo quotes the script, which has the mark in the middle of a line.
std::size_t SudoDialog::end_of_dialog() const {
  const std::size_t at = std::min(said_.find(began_ + "\n"), said_.find(began_ + "\r\n"));
  return at == std::string::npos ? at : said_.find('\n', at) + 1;
}

void SudoDialog::give_up_su_form() const {
  if (!how_.is_sudo_su()) return;
  for (std::size_t next = how_.su_form_number(user_) + 1; next < kSuForms.size(); ++next) {
    const SuForm& form = kSuForms.at(next);
    if ((!form.names_user && user_ != "root") || (form.has_password && password_.empty())) continue;
    std::size_t& refused = connection_.refused_su_forms[user_];
    refused = std::max(refused, next);
    return;
  }
}

bool SudoDialog::take_prompt() {
  if (end_of_dialog() != std::string::npos) return false;
  if (const std::size_t at = said_.find(wanted_); at != std::string::npos) {
    said_.erase(0, at + wanted_.size());
    return true;
  }
  if (const std::size_t at = said_.find(prompt_mark_); at != std::string::npos) {
    said_.erase(0, at + prompt_mark_.size());
    awaits_prompt_ = true;
  }
  // "Password: ", "Password for ana@EXAMPLE.ORG: ", "doas (ana@db1) password: "
  const std::string_view line = trimmed(std::string_view(said_).substr(said_.rfind('\n') + 1));
  if (!awaits_prompt_ || !line.ends_with(':') || !line.contains("assword")) return false;
  said_.clear();
  return true;
}

std::optional<std::string> SudoDialog::take(std::string_view bytes, const Channel& channel) {
  said_.append(bytes);
  if (take_prompt()) {
    if (password_.empty()) {
      // sudo also asks before it refuses a command.
      give_up_su_form();
      throw password_missing();
    }
    if (gave_password_) throw refusal(program() + kRejected);
    gave_password_ = true;
    const std::string line = password_.reveal() + "\n";
    // Fits completely: the window is new and large.
    channel.session().note(libssh2_channel_write(channel.raw(), line.data(), line.size()));
  }
  const std::size_t end = end_of_dialog();
  if (end == std::string::npos) return std::nullopt;
  return said_.substr(end);
}

Error SudoDialog::ended() const {
  const std::string said(trimmed(said_));
  const std::string what = program() + " ended: " + one_line(said.empty() ? "it printed nothing" : said, kMostSaid);
  const auto has = [&said](const char* word) { return said.contains(word); };
  if (how_.sudo.empty()) {
    if (gave_password_ && (has("Authentication fail") || has("incorrect password")))
      return refusal(program() + kRejected + (how_.doas.empty() ? "; it needs the password of " + user_ : ""));
    if (!has("doas: Authentication required") && !has("doas: Authorization required")) return refusal(what);
    if (password_.empty()) return password_missing();
    return refusal(
        "doas reads a password only from a terminal: install script (util-linux) there, or use `nopass` in doas.conf");
  }
  const bool wants_password = has("password is required") || has("authentication is required");
  // In all languages a refusal quotes the command. That of sudo-rs is "I'm afraid I can't do that".
  if (how_.is_sudo_su() && (wants_password || has("/su ") || has("/su'") || has("I'm afraid"))) {
    give_up_su_form();
    return wants_password && password_.empty() ? password_missing() : refusal(what);
  }
  // "sorry, you must have a tty to run sudo", in the language of the host.
  if (gave_password_ || !(has(" tty") || has("erminal") || has("终端"))) return refusal(what);
  connection_.sudo_needs_terminal = true;
  return refusal(what + "; install script (util-linux) there, or set `Defaults !requiretty` in sudoers");
}

std::string SudoDialog::program() const { return !how_.sudo.empty() ? "sudo" : how_.doas.empty() ? "su" : "doas"; }

Error SudoDialog::password_missing() const {
  return refusal(program() +
                 " asks for a password: set as_user_password, or in the inventory ssh_as_user_password to "
                 "env:NAME, file:PATH or input");
}

Error SudoDialog::refusal(const std::string& what) const {
  return Error("ssh.as_user", connection_.name() + ": command: cannot become " + user_ + ": " + what)
      .on(connection_.name());
}

}  // namespace opshost::ssh
