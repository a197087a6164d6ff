#pragma once
// The connection to `opshost journal-copy` on another machine, through the program ssh of this one. Calls block: the
// journal's writer has no event loop.
#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "host/runtime/base/os/descriptor.hpp"

namespace opshost::journal {

/// Begins each line of the receiver. Other lines are passed over, because a login shell may greet.
inline constexpr std::string_view kCopyAnswer = "opshost-copy ";

/// The receiver's argument. An opshost that is too old refuses it as the id of a run.
inline constexpr const char* kCopyProtocol = "team";

struct CopyMachine {
  std::string target;                ///< "MACHINE", or "MACHINE:/path/of/opshost"
  std::vector<std::string> login{};  ///< for a host of the inventory: options of ssh, then its address
};

/// The receiver's first answer.
struct CopyGreeting {
  std::uint64_t format = 0;  ///< the newest that it reads
  bool shares_variables = false;
  std::string place;   ///< see place_of_state
  std::string latest;  ///< the latest order time there, as an id; empty: it has no run
};

/// Every function throws Error("journal.copy_lost") with what was seen; the link is useless after that.
class CopyLink {
 public:
  explicit CopyLink(CopyMachine machine);
  /// Over pipes that exist already. `target` names their other end.
  CopyLink(std::string target, Descriptor to, Descriptor from)
      : machine_{std::move(target)}, to_(std::move(to)), from_(std::move(from)), greeting_(CopyGreeting()) {}
  /// Waits for the receiver's end, so that the run is unlocked there when this process has ended.
  ~CopyLink();
  CopyLink(const CopyLink&) = delete;
  CopyLink& operator=(const CopyLink&) = delete;

  [[nodiscard]] const std::string& target() const { return machine_.target; }
  const CopyGreeting& greeting();
  void send(std::string_view text);
  /// The next line of the receiver, without kCopyAnswer.
  std::string answer();
  /// The bytes that an answer has announced.
  std::string text(std::size_t size);
  /// Sends a request that is answered with `text` or `error`, and throws that error. The link survives it.
  std::string request(const std::string& word, const std::string& body);
  [[noreturn]] void not_understood(const std::string& line);
  /// `what` continues "the copy of the journal on MACHINE ".
  [[noreturn]] void fail(const std::string& what);

 private:
  std::string next_line();
  void receive();
  void end_ssh();
  [[nodiscard]] std::string complaints() const;
  [[noreturn]] void fail_with_ssh();

  CopyMachine machine_;
  pid_t ssh_ = 0;
  Descriptor to_;
  Descriptor from_;
  Descriptor complaints_;  ///< stderr of ssh and of the receiver
  std::string received_;
  std::optional<CopyGreeting> greeting_;
};

/// A request in the form of receiver.hpp.
std::string copy_request(const std::string& word, std::string_view body, const std::string& names = {});

}  // namespace opshost::journal
