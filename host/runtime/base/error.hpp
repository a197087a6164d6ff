#pragma once
// The one error type: C++ clients throw it, Lua scripts see it as an error object with the same fields.
#include <exception>
#include <memory>
#include <string>
#include <utility>

#include "host/runtime/base/value.hpp"

namespace opshost {

/// `code` is stable, scripts compare it ("local.timeout"). `message` tells a person what was observed and what to do.
///
///   throw Error("docker.not_found", "no container web-1; nearest: web-01").on("unix:///run/docker.sock");
class Error : public std::exception {
 public:
  Error(std::string code, std::string message);
  // Not inline: each `throw` would compile them again.
  Error(const Error& other);
  Error(Error&& other) noexcept;
  Error& operator=(const Error& other);
  Error& operator=(Error&& other) noexcept;
  ~Error() override;

  /// The target of the operation: a host, an engine, a path.
  Error&& on(std::string target) && {
    target_ = std::move(target);
    return std::move(*this);
  }
  /// The failed operation by its name in Lua: "local.run". Set by the entry of the call if it is empty.
  Error&& during(std::string op) && {
    op_ = std::move(op);
    return std::move(*this);
  }
  /// A retry of the same call may succeed.
  Error&& retryable(bool yes = true) && {
    retryable_ = yes;
    return std::move(*this);
  }
  /// The reply to a change was lost, so the change may have been made. Such a change is never retried silently.
  Error&& maybe_applied(bool yes = true) && {
    maybe_applied_ = yes;
    return std::move(*this);
  }
  /// The typed record that this code declares: errno, exit code, HTTP status, `stage`.
  Error&& with(Value detail) && {
    detail_ = std::move(detail);
    return std::move(*this);
  }
  /// The error that caused this one.
  Error&& because(Error cause) && {
    cause_ = std::make_shared<const Error>(std::move(cause));
    return std::move(*this);
  }

  [[nodiscard]] const char* what() const noexcept override { return message_.c_str(); }
  [[nodiscard]] const std::string& code() const { return code_; }
  [[nodiscard]] const std::string& message() const { return message_; }
  [[nodiscard]] const std::string& target() const { return target_; }
  [[nodiscard]] const std::string& op() const { return op_; }
  [[nodiscard]] bool is_retryable() const { return retryable_; }
  [[nodiscard]] bool is_maybe_applied() const { return maybe_applied_; }
  [[nodiscard]] const Value& detail() const { return detail_; }
  [[nodiscard]] const std::shared_ptr<const Error>& cause() const { return cause_; }

  void set_detail(Value detail) { detail_ = std::move(detail); }
  void set_cause(Error cause) { cause_ = std::make_shared<const Error>(std::move(cause)); }
  void set_op(std::string op) { op_ = std::move(op); }
  void set_maybe_applied(bool yes) { maybe_applied_ = yes; }

 private:
  std::string code_;
  std::string message_;
  std::string target_;
  std::string op_;
  bool retryable_ = false;
  bool maybe_applied_ = false;
  Value detail_;
  std::shared_ptr<const Error> cause_;
};

/// `strerror` in a thread-safe form: "No such file or directory".
std::string errno_text(int number);

}  // namespace opshost
