#pragma once
// Reasons for a failed connection, shared by all bindings. Each binding adds its own error code.
#include <boost/system/error_code.hpp>
#include <cstdint>
#include <string>

#include "host/runtime/base/error.hpp"

namespace opshost::net {

enum class Obstacle : std::uint8_t {
  name_unknown,        ///< the name servers say that the name does not exist
  name_server_failed,  ///< the name servers do not answer, or give no usable answer
  refused,             ///< nothing listens on the port
  unroutable,          ///< network or host unreachable
  silent,              ///< no answer within the timeout
  permission,          ///< the operating system denies access (mode of a Unix socket)
  absent,              ///< the Unix socket does not exist
  cut,                 ///< an established connection was lost: reset, broken pipe, closed too early
  no_descriptors,      ///< this process has reached its limit of open files
  other,
};

/// Thrown by net if the other side cannot be reached. The message is a whole sentence with the address.
class Failure : public Error {
 public:
  Failure(Obstacle obstacle, std::string message) : Error("net.unreachable", std::move(message)), obstacle_(obstacle) {}

  [[nodiscard]] Obstacle obstacle() const { return obstacle_; }

  /// Converts it to an error of a binding: `module` + ".unreachable", retryable, with the binding's target.
  [[nodiscard]] Error as(const std::string& module, std::string target) const;

 private:
  Obstacle obstacle_;
};

/// The obstacle for a system error.
Obstacle obstacle_of(const boost::system::error_code& error);

/// For the end of a connection that was open. A tunnel may tell only then that nothing listens at its other end.
Failure lost_connection(const boost::system::error_code& error);

/// The system's error text in lower case: "connection refused", "no route to host".
std::string words_of(const boost::system::error_code& error);

}  // namespace opshost::net
