#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "bindings/ssh/auth/agent.hpp"
#include "bindings/ssh/auth/dialogue.hpp"
#include "bindings/ssh/auth/key_request.hpp"
#include "bindings/ssh/auth/public_key.hpp"
#include "bindings/ssh/transport/library.hpp"
#include "bindings/ssh/transport/opening.hpp"
#include "bindings/ssh/transport/wire.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/fiber/blocking.hpp"
#include "host/runtime/terminal/prompt.hpp"

namespace opshost::ssh {

namespace {

constexpr std::size_t kShownWords = 200;

/// The signature algorithms for RSA keys, the most likely first. libssh2 1.10 does not ask the server for its list, and
/// each refused one counts against MaxAuthTries.
std::array<const char*, 3> rsa_algorithms(const Session& session, const Progress& progress) {
  constexpr std::string_view kOpenSsh = "SSH-2.0-OpenSSH_";
  const char* banner = libssh2_session_banner_get(session.raw());
  const std::string_view server = banner == nullptr ? "" : banner;
  const bool is_recent = server.starts_with(kOpenSsh) && strverscmp(banner + kOpenSsh.size(), "7.2") >= 0;
  if (is_recent || has_name(progress.host_keys, "rsa-sha2-512")) return {"rsa-sha2-512", "rsa-sha2-256", "ssh-rsa"};
  if (has_name(progress.host_keys, "rsa-sha2-256")) return {"rsa-sha2-256", "ssh-rsa", "rsa-sha2-512"};
  return {"ssh-rsa", "rsa-sha2-256", "rsa-sha2-512"};
}

class Login {
 public:
  Login(Call& call, const ConnectOptions& options, Session& session, Progress& progress)
      : call_(call),
        options_(options),
        session_(session),
        progress_(progress),
        rsa_algorithms_(rsa_algorithms(session, progress)) {}

  /// A server may require several factors, in its own order (AuthenticationMethods). Each round finds one.
  Awaitable<void> run() {
    for (;;) {
      const Outcome outcome = co_await next_factor();
      if (outcome == Outcome::logged_in) co_return;
      if (outcome == Outcome::refused) throw refused();
      tried_.clear();
      rsa_keys_.clear();
    }
  }

  /// The error if the server ended the connection during the login.
  [[nodiscard]] Error ended(const std::string& why) {
    const std::string said = one_line(session_.last_words(), kShownWords);
    if (said.empty()) return progress_.failure("ssh.unreachable", why).retryable();
    if (!trying_.empty()) tried_.push_back(trying_);
    return ended_login_error(progress_, said, all_tried());
  }

 private:
  using Sign = std::function<Awaitable<std::string>(std::string data, std::string algorithm)>;

  enum class Outcome : std::uint8_t { refused, needs_more, logged_in };
  struct Key {
    std::string public_key;
    Sign sign;
    std::string what;  ///< for messages
  };

  Awaitable<Outcome> next_factor() {
    Outcome outcome = Outcome::refused;
    bool is_listed = !accepted_.empty();
    for (const std::string& method : progress_.plan.methods) {
      if (method == "publickey") {
        outcome = co_await with_keys();
        if (outcome == Outcome::refused) outcome = co_await with_agent();
      } else {
        // A refused key has listed the methods, and asking again would use up an attempt that the password needs.
        is_listed = is_listed || (has_password() && !methods_.empty());
        if (!std::exchange(is_listed, true)) methods_ = co_await offered_methods();
        if (methods_.empty()) co_return Outcome::logged_in;  // the server accepts everybody
        if (!has_name(methods_, method)) continue;
        if (method == "keyboard-interactive") outcome = co_await with_questions();
        if (method == "password" && has_password()) outcome = co_await with_password();
      }
      if (outcome != Outcome::refused) co_return outcome;
    }
    outcome = co_await with_other_rsa_algorithms();
    co_return outcome;
  }

  [[nodiscard]] bool has_password() const { return !options_.password.empty() && !sent_password_; }

  /// A wrong key must be an error, not a question for each of many hosts. So without a password, a person is asked only
  /// if keys are not enough for the server, or if ssh_config prefers questions.
  [[nodiscard]] bool may_ask_person() const {
    const bool is_wanted = has_password() || !accepted_.empty() || !takes_keys() || progress_.plan.prefers_questions;
    return is_wanted && Prompter::open();
  }

  [[nodiscard]] bool takes_keys() const { return methods_.empty() || has_name(methods_, "publickey"); }

  /// Keys from files, in order. If a private key cannot be read, the agent signs with it.
  Awaitable<Outcome> with_keys() {
    for (const Identity& identity : progress_.plan.identities) {
      if (!takes_keys()) break;
      Key key{identity.public_key, {}, "key " + identity.file + " (" + key_type(identity.public_key) + ")"};
      const std::string owner = plain_key(identity.public_key);
      if (identity.key) {
        key.sign = signed_by_key(identity.key);
      } else if (co_await agent_has(owner)) {
        key.sign = signed_by_agent(owner);
      } else if (co_await agent_has(identity.public_key)) {
        key.sign = signed_by_agent(identity.public_key);
      } else {
        note_closed(identity);
        continue;
      }
      const Outcome outcome = co_await with_key(key, 0);
      if (outcome != Outcome::refused) co_return outcome;
    }
    co_return Outcome::refused;
  }

  /// Keys that only the agent has.
  Awaitable<Outcome> with_agent() {
    if (progress_.plan.only_identities) co_return Outcome::refused;
    co_await ask_agent();
    for (const AgentKey& held : *agent_keys_) {
      if (!takes_keys() || is_identity(held.public_key)) continue;
      const std::string type = key_type(held.public_key);
      const Key key{held.public_key, signed_by_agent(held.public_key), "agent key " + held.comment + " (" + type + ")"};
      if (const std::string why = why_not_possible(type); !why.empty()) {
        note_unusable(key.what + ": " + why + "; " + kUseOpenssh);
        continue;
      }
      const Outcome outcome = co_await with_key(key, 0);
      if (outcome != Outcome::refused) co_return outcome;
    }
    co_return Outcome::refused;
  }

  /// Comes last, so that it cannot use up the attempts that another key or the password needs.
  Awaitable<Outcome> with_other_rsa_algorithms() {
    try {
      for (std::size_t algorithm = 1; algorithm < rsa_algorithms_.size() && takes_keys(); ++algorithm) {
        for (const Key& key : rsa_keys_) {
          const Outcome outcome = co_await with_key(key, algorithm);
          if (outcome != Outcome::refused) co_return outcome;
        }
      }
    } catch (const Error& error) {
      // Reaching MaxAuthTries here is no news: everything was refused before.
      if (error.code() != "ssh.lost" || !session_.last_words().contains("uthentication fail")) throw;
    }
    co_return Outcome::refused;
  }

  /// Lists the agent's keys once.
  Awaitable<void> ask_agent() {
    if (agent_keys_) co_return;
    agent_keys_.emplace();
    const std::string& path = progress_.plan.agent;
    if (path.empty()) co_return;
    std::optional<Error> failed;
    try {
      auto ask = [path] { return agent_keys(path); };
      *agent_keys_ = co_await call_.blocking().run(call_, std::move(ask));
    } catch (const Error& error) {
      if (call_.stop().stopped()) throw;
      failed = error;
    }
    if (!failed) co_return;
    if (options_.agent) throw progress_.failure("ssh.agent", failed->message());
    agent_failure_ = failed->message();
    tried_.push_back(agent_failure_);
  }

  Awaitable<bool> agent_has(std::string public_key) {
    co_await ask_agent();
    co_return std::any_of(agent_keys_->begin(), agent_keys_->end(),
                          [&public_key](const AgentKey& key) { return key.public_key == public_key; });
  }

  [[nodiscard]] bool is_identity(const std::string& public_key) const {
    const auto& identities = progress_.plan.identities;
    return std::any_of(identities.begin(), identities.end(),
                       [&public_key](const Identity& identity) { return identity.public_key == public_key; });
  }

  Sign signed_by_key(const std::shared_ptr<const PrivateKey>& key) {
    return [this, key](std::string data, std::string algorithm) -> Awaitable<std::string> {
      // An ed25519 signature takes no longer than the way to a thread; an RSA signature takes milliseconds.
      if (algorithm == "ssh-ed25519") co_return key->sign(data, algorithm);
      auto work = [key, data = std::move(data), algorithm = std::move(algorithm)] {
        return key->sign(data, algorithm);
      };
      auto signature = co_await call_.blocking().run(call_, std::move(work));
      co_return signature;
    };
  }

  Sign signed_by_agent(const std::string& public_key) {
    return [this, path = progress_.plan.agent, public_key](std::string data,
                                                           std::string algorithm) -> Awaitable<std::string> {
      auto work = [path, public_key, data = std::move(data), algorithm = std::move(algorithm)] {
        return agent_sign(path, public_key, data, algorithm);
      };
      auto signature = co_await call_.blocking().run(call_, std::move(work));
      co_return signature;
    };
  }

  void note_closed(const Identity& identity) {
    const std::string why = identity.file + ": " + identity.unusable->message();
    if (options_.key) {
      const std::string lacks = "the agent at " + progress_.plan.agent + " does not have it";
      throw progress_.failure("ssh.key", "key " + why + "; " + (agent_failure_.empty() ? lacks : agent_failure_));
    }
    note_unusable(why);
  }

  void note_unusable(const std::string& why) {
    std::vector<std::string>& all = progress_.plan.unusable_keys;
    if (!std::ranges::contains(all, why)) all.push_back(why);
  }

  /// `algorithm`: index into rsa_algorithms_.
  Awaitable<Outcome> with_key(const Key& key, std::size_t algorithm) {
    const std::string plain = plain_key(key.public_key);
    if (std::ranges::contains(used_keys_, plain)) co_return Outcome::refused;
    KeyRequest request(session_, progress_.plan.user, key.public_key, rsa_algorithms_.at(algorithm));
    trying_ = algorithm == 0 ? key.what : "";
    const auto attempt = [&request]() -> long { return request.attempt(); };
    long answer = co_await session_.repeat(attempt, &call_.stop());
    bool may_help = answer != KeyRequest::kWantsSignature;  // another algorithm
    if (answer == KeyRequest::kWantsSignature) {
      try {
        request.sign(co_await key.sign(request.data(), request.algorithm()));
      } catch (const Error& error) {
        if (call_.stop().stopped()) throw;
        request.give_up();
        if (algorithm == 0) trying_ += ", for which " + error.message();
        // Do not ask an agent again whose owner has declined.
        may_help = error.message().contains("cannot sign with");
      }
      answer = co_await session_.repeat(attempt, &call_.stop());
    }
    const Outcome outcome = outcome_of(answer, key.what);
    if (outcome == Outcome::needs_more) used_keys_.push_back(plain);
    if (algorithm == 0 && may_help && !has_rsa_sha2() && key_type(plain) == "ssh-rsa") rsa_keys_.push_back(key);
    co_return outcome;
  }

  /// Records libssh2's answer to a login request.
  Outcome outcome_of(long answer, const std::string& what) {
    if (answer == 0) return Outcome::logged_in;
    throw_if_ended();
    const auto refusal = session_.take_refusal();
    if (refusal) methods_ = refusal->methods;
    if (refusal && refusal->partial) {
      accepted_ += (accepted_.empty() ? "" : " and ") + what;
      return Outcome::needs_more;
    }
    if (!trying_.empty()) tried_.push_back(trying_);
    return Outcome::refused;
  }

  Awaitable<Outcome> with_password() {
    sent_password_ = true;
    const std::string password = options_.password.reveal();
    const std::string& user = progress_.plan.user;
    trying_ = "password";
    const auto attempt = [&]() -> long {
      return libssh2_userauth_password_ex(session_.raw(), user.c_str(), static_cast<unsigned>(user.size()),
                                          password.c_str(), static_cast<unsigned>(password.size()), nullptr);
    };
    const long answer = co_await session_.repeat(attempt, &call_.stop());
    if (answer == LIBSSH2_ERROR_PASSWORD_EXPIRED) {
      throw progress_.failure("ssh.auth", "the password has expired: log in by hand and change it");
    }
    co_return outcome_of(answer, "password");
  }

  Awaitable<Outcome> with_questions() {
    const bool asks_person = may_ask_person();
    if (!asks_person && !has_password()) co_return Outcome::refused;
    Session::Answer& answer = session_.answer();
    answer = {};
    if (has_password()) answer.password = options_.password.reveal();
    trying_ = "keyboard-interactive";
    const long result = co_await answer_questions(call_, session_, progress_, asks_person);
    const bool was_sent = !std::exchange(answer.password, std::nullopt);
    lacks_person_ = !asks_person && answer.questions > 1;
    if (answer.questions == 0) trying_.clear();
    const Outcome outcome = outcome_of(result, "keyboard-interactive");
    // A password that was refused on its own is not sent again by another method: two failures could lock the account.
    const bool is_wrong = answer.questions == 1 && asks_for_password(answer.password_question);
    if (was_sent && (outcome != Outcome::refused || is_wrong)) sent_password_ = true;
    co_return outcome;
  }

  Awaitable<std::string> offered_methods() {
    const std::string& user = progress_.plan.user;
    std::string methods;
    trying_.clear();
    const auto attempt = [&]() -> long {
      const char* list = libssh2_userauth_list(session_.raw(), user.c_str(), static_cast<unsigned>(user.size()));
      if (list != nullptr) methods = list;
      if (list != nullptr || libssh2_userauth_authenticated(session_.raw()) != 0) return 0;
      return libssh2_session_last_errno(session_.raw());
    };
    const long answer = co_await session_.repeat(attempt, &call_.stop());
    throw_if_ended();
    if (answer != 0) methods = "nothing it names";
    co_return methods;
  }

  [[nodiscard]] Error refused() const {
    std::string message = refusal_text(accepted_, all_tried(), methods_);
    for (const std::string& unusable : progress_.plan.unusable_keys) message += "; not tried: " + unusable;
    if (lacks_person_) message += "; it asks for more than the password, and there is no terminal to answer";
    if (const char* way = way_of_openssh()) message += std::string("; for ") + way + ", " + kUseOpenssh;
    return progress_.failure("ssh.auth", message);
  }

  /// How the OpenSSH client might get in; nullptr: no better than libssh2.
  [[nodiscard]] const char* way_of_openssh() const {
    if (progress_.plan.has_control_path) return "an open ControlMaster";
    if (has_name(methods_, "gssapi-with-mic")) return "Kerberos";
    const bool needs_person =
        lacks_person_ || (tried_.empty() && !takes_keys() && has_name(methods_, "keyboard-interactive"));
    return needs_person ? "a ControlMaster that you have opened" : nullptr;
  }

  /// libssh2 reports the end of the connection as one more refusal.
  void throw_if_ended() const {
    session_.throw_if_lost();
    if (!session_.last_words().empty()) throw Error("ssh.lost", session_.last_words());
  }

  [[nodiscard]] std::string all_tried() const {
    std::string text;
    for (std::size_t i = 0; i < tried_.size(); ++i) text += (i == 0 ? "" : "; and ") + tried_[i];
    return text;
  }

  Call& call_;
  const ConnectOptions& options_;
  Session& session_;
  Progress& progress_;
  std::array<const char*, 3> rsa_algorithms_;
  std::vector<Key> rsa_keys_;           ///< refused with the first of rsa_algorithms_
  std::string methods_;                 ///< what the server takes next; empty: not known yet
  std::string accepted_;                ///< the factors that the server has accepted
  std::vector<std::string> used_keys_;  ///< the keys among those factors
  bool sent_password_ = false;
  bool lacks_person_ = false;
  std::vector<std::string> tried_;
  std::optional<std::vector<AgentKey>> agent_keys_;  ///< nullopt: not listed yet
  std::string agent_failure_;
  std::string trying_;
};

}  // namespace

Awaitable<void> authenticate(Call& call, const ConnectOptions& options, Session& session, Progress& progress) {
  progress.stage = Stage::auth;
  Login login(call, options, session, progress);
  std::optional<Error> lost;
  try {
    co_await login.run();
  } catch (const Error& error) {
    if (error.code() != "ssh.lost") throw;
    lost = login.ended(error.message());
  }
  if (lost) throw Error(*lost);
}

}  // namespace opshost::ssh
