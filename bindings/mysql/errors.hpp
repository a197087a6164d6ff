#pragma once
// Translates errors of the server or the client library into this binding's errors.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "host/runtime/base/error.hpp"
#include "host/runtime/declare/record.hpp"

namespace sql {
class SQLException;
}

namespace opshost::mysql {

struct ServerFailure {
  std::int64_t errno_value = 0;
  std::string sqlstate{};
  std::string message{};
  std::string statement{};
  std::string stage{};
};
OPSHOST_RECORD(ServerFailure, "An error of the server or the client library",
               (errno_value, "the error number: 1062", named("errno")), (sqlstate, "\"23000\""),
               (message, "the server's message"), (statement, "the start of the statement"),
               (stage, "\"connect\" or \"statement\""))

/// The error code for a server's error: "mysql.deadlock"; "mysql.statement" if there is no specific one.
const char* code_of(int number, std::string_view message);
/// True if the connection is lost: 2006, 2013, a server that shuts down, a killed connection.
bool is_lost(int number, std::string_view message);
bool is_lost(const sql::SQLException& failure);

/// An error while opening a connection. `out_of_time`: the timeout, if it has expired.
Error connect_error(const sql::SQLException& failure, const std::string& target, std::optional<Duration> out_of_time);
/// The error for a connection that should be encrypted. No password was sent.
Error tls_error(const std::string& refusal, const std::string& target);
/// The error for a statement larger than the server accepts. It was not sent.
Error too_large_error(std::size_t size, std::size_t limit, const std::string& target, const std::string& statement);
/// True if the server does not know the syntax or variable of a statement that this binding sent.
bool is_unsupported(const sql::SQLException& failure);
/// The error for an unsupported statement of this binding. `lacks` names the missing feature, `remedy` says what to do.
Error unsupported_error(const sql::SQLException& failure, const std::string& target, const std::string& lacks,
                        const std::string& remedy);
/// An error while a statement ran. `changes`: if the answer was lost, the statement may have been applied.
Error statement_error(const sql::SQLException& failure, const std::string& target, const std::string& statement,
                      bool changes);

/// The start of a statement for a message: one line of at most 120 bytes.
std::string shorten(const std::string& statement);

}  // namespace opshost::mysql
