// Distributed front ends that speak MySQL's protocol and lack what queries rest on. Their words are those of TiDB
// (error 1235 unless tidb_enable_noop_functions is on) and of PolarDB-X 1.0, which has no user variables.
#include <doctest/doctest.h>

#include <functional>
#include <string>
#include <vector>

#include "bindings/mysql/connection/link.hpp"
#include "host/runtime/base/error.hpp"
#include "tests/bindings/mysql/greeting_server.hpp"

namespace opshost::mysql {

namespace {

using Packets = std::vector<std::string>;

Packets ok() { return {std::string("\0\0\0\x02\0\0\0", 7)}; }
Packets refusal(int number, const std::string& words) {
  return {std::string{'\xFF', static_cast<char>(number & 0xFF), static_cast<char>(number >> 8)} + "#HY000" + words};
}

std::string counted(const std::string& text) { return static_cast<char>(text.size()) + text; }

/// The row of SHOW VARIABLES that the Connector asks for when it opens a connection.
Packets variable(const std::string& name, const std::string& value) {
  const auto column = [](const std::string& called) {
    return counted("def") + counted("") + counted("") + counted("") + counted(called) + counted("") +
           std::string("\x0C\x2D\0\xFF\0\0\0\xFD\0\0\0\0\0", 13);
  };
  const std::string end("\xFE\0\0\x02\0", 5);
  return {"\x02", column("Variable_name"), column("Value"), end, counted(name) + counted(value), end};
}

using Answer = std::function<Packets(const std::string&)>;

/// Answers whatever a client says, and OK where `answer` has nothing for it.
void speak(const Descriptor& connection, const Answer& answer) {
  std::string heard;
  std::string part(4096, '\0');
  const auto length = [&] {
    return heard.size() < 4 ? std::string::npos
                            : static_cast<unsigned char>(heard[0]) + 256U * static_cast<unsigned char>(heard[1]);
  };
  for (;;) {
    const ssize_t size = ::recv(connection.get(), part.data(), part.size(), 0);
    if (size <= 0) return;
    heard.append(part, 0, static_cast<std::size_t>(size));
    while (length() != std::string::npos && heard.size() >= 4 + length()) {
      const std::string body = heard.substr(4, length());
      char number = heard[3];
      heard.erase(0, 4 + length());
      Packets packets = answer(body);
      if (packets.empty()) packets = ok();
      if (body.find("lower_case_table_names") != std::string::npos) packets = variable("lower_case_table_names", "0");
      std::string bytes;
      for (const std::string& packet : packets) {
        bytes += std::string{static_cast<char>(packet.size()), 0, 0, ++number} + packet;
      }
      if (::send(connection.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL) < 0) return;
    }
  }
}

std::string failure_of(const Answer& answer, const std::function<void(Link&)>& work) {
  const GreetingServer server([&](const Descriptor& connection) { speak(connection, answer); });
  Settings settings;
  settings.port = server.port();
  settings.user = "app";
  const auto link = Link::open(settings, {.addresses = {"127.0.0.1"}});
  try {
    work(*link);
  } catch (const Error& error) {
    return error.code() + ": " + error.message();
  }
  return "none";
}

}  // namespace

TEST_CASE("a server without read-only sessions is told, and what to do") {
  const auto refuses = [](const std::string& said) {
    const bool read_only = said.find("TRANSACTION READ ONLY") != std::string::npos;
    return read_only ? refusal(1235, "function READ ONLY has only noop implementation in tidb now") : Packets();
  };
  CHECK(failure_of(refuses, [](Link& link) { link.set_access(Access::read_only); }) ==
        "mysql.unsupported: the server has no read-only sessions, which keep query() from changing anything: function "
        "READ ONLY has only noop implementation in tidb now [1235 HY000]; use execute() instead; its `results` have "
        "the rows");
}

TEST_CASE("a server without user variables is told, and what to do") {
  const auto refuses = [](const std::string& said) {
    return said.find("@opshost_1") != std::string::npos ? refusal(1235, "variables are not supported") : Packets();
  };
  CHECK(
      failure_of(refuses, [](Link& link) { link.begin_query("SELECT ?", {Value(std::int64_t{1})}); }) ==
      "mysql.unsupported: the server has no user variables (SET @name = ?), which carry the values of a statement: "
      "variables are not supported [1235 HY000]; only a plain INSERT, UPDATE, DELETE or REPLACE can have values there");
}

}  // namespace opshost::mysql
