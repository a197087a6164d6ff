// Plain connections use the client library alone. The Connector asks for a server variable when it connects, and admin
// ports of proxies answer that with an error.
#include <new>

#include "bindings/mysql/bind.hpp"
#include "bindings/mysql/connection/client_plugin.hpp"
#include "bindings/mysql/connection/connector.hpp"
#include "bindings/mysql/connection/handshake.hpp"
#include "bindings/mysql/connection/link.hpp"
#include "host/runtime/base/error.hpp"

namespace opshost::mysql {

namespace {

const char* text_or_null(const std::string& text) { return text.empty() ? nullptr : text.c_str(); }
const char* text_or_null(const std::optional<std::string>& text) { return text ? text->c_str() : nullptr; }

void set_plain_options(MYSQL* connection, const Settings& settings) {
  const unsigned seconds = whole_seconds(settings.connect_timeout);
  for (const auto option : {MYSQL_OPT_CONNECT_TIMEOUT, MYSQL_OPT_READ_TIMEOUT, MYSQL_OPT_WRITE_TIMEOUT}) {
    mysql_options(connection, option, &seconds);
  }
  // By default the library sends any file that a server asks for.
  const unsigned no_files = 0;
  mysql_options(connection, MYSQL_OPT_LOCAL_INFILE, &no_files);
  mysql_options(connection, MYSQL_SET_CHARSET_NAME, settings.charset.c_str());
  mysql_options(connection, MYSQL_DEFAULT_AUTH, kHandshakePlugin);
  if (!settings.tls) return;
  const my_bool enforce = 1;
  mysql_options(connection, MYSQL_OPT_SSL_ENFORCE, &enforce);
  const std::string authorities = settings.tls->verify ? trusted_certificates(*settings.tls) : std::string();
  mysql_ssl_set(connection, text_or_null(settings.tls->key), text_or_null(settings.tls->cert),
                text_or_null(authorities), nullptr, nullptr);
}

}  // namespace

void PlainConnectionEnd::operator()(st_mysql* connection) const { mysql_close(connection); }

void Link::open_plain(const std::string& address, Handshake& handshake) {
  plain_.reset(mysql_init(nullptr));
  if (!plain_) throw std::bad_alloc();
  set_plain_options(plain_.get(), settings_);
  const std::string password = settings_.tls || settings_.password.empty() ? "" : settings_.password.reveal();
  if (mysql_real_connect(plain_.get(), text_or_null(address), settings_.user.c_str(), password.c_str(),
                         text_or_null(settings_.database), settings_.port, text_or_null(address_.socket),
                         0) == nullptr) {
    throw_last_error(*plain_);
  }
  // Proxies often greet as a MySQL 5.1, which has no authentication plugins: ours was not called.
  if (handshake.native != nullptr || settings_.tls) return;
  handshake.native = plain_.get();
  handshake.socket = static_cast<int>(mysql_get_socket(plain_.get()));
}

void Link::send_text(const std::string& statement) {
  if (!plain_) {
    statement_->execute(statement);
  } else if (mysql_real_query(plain_.get(), statement.data(), statement.size()) != 0) {
    throw_last_error(*plain_);
  }
}

bool Link::has_rows() {
  constexpr auto kNoCount = ~std::uint64_t{0};
  return plain_ ? mysql_field_count(plain_.get()) > 0 : statement_->getUpdateCount() == kNoCount;
}

bool Link::next_has_rows() {
  if (!plain_) return statement_->getMoreResults();
  if (mysql_next_result(plain_.get()) > 0) throw_last_error(*plain_);
  return has_rows();
}

}  // namespace opshost::mysql
