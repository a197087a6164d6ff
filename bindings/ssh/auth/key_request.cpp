#include "bindings/ssh/auth/key_request.hpp"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "bindings/ssh/auth/public_key.hpp"
#include "bindings/ssh/transport/library.hpp"
#include "bindings/ssh/transport/wire.hpp"

namespace opshost::ssh {

KeyRequest::KeyRequest(Session& session, std::string user, std::string public_key, std::string_view rsa_algorithm)
    : session_(session),
      user_(std::move(user)),
      public_key_(std::move(public_key)),
      method_(key_type(public_key_)),
      offered_(public_key_) {
  if (has_rsa_sha2() || plain_type(method_) != "ssh-rsa") return;
  method_.replace(0, plain_type(method_).size(), rsa_algorithm);
  const std::string start = WireWriter().string(method_).take();
  if (start.size() <= offered_.size()) offered_.replace(0, start.size(), start);
}

long KeyRequest::attempt() {
  void* self = this;
  const void* key = offered_.data();
  if (!has_rsa_sha2()) session_.watch_memory(this);
  const int answer = libssh2_userauth_publickey(session_.raw(), user_.c_str(), static_cast<const unsigned char*>(key),
                                                offered_.size(), &KeyRequest::on_sign, &self);
  session_.watch_memory(nullptr);
  const bool wants = answer == LIBSSH2_ERROR_EAGAIN && !data_.empty() && !signature_ && !given_up_;
  return wants ? kWantsSignature : answer;
}

std::string KeyRequest::algorithm() const {
  WireReader reader(data_);
  reader.string();  // session id
  reader.byte();    // message number
  reader.string();  // user
  reader.string();  // service
  reader.string();  // "publickey"
  reader.byte();    // has a signature
  return std::string(plain_type(reader.string()));
}

int KeyRequest::on_sign(LIBSSH2_SESSION*, unsigned char** signature, size_t* size, const unsigned char* data,
                        size_t data_size, void** self) {
  auto& request = *static_cast<KeyRequest*>(*self);
  if (request.given_up_) return LIBSSH2_ERROR_PUBLICKEY_UNVERIFIED;  // libssh2 then gives up on this key
  if (!request.signature_) {
    const void* bytes = data;
    request.data_.assign(static_cast<const char*>(bytes), data_size);
    return LIBSSH2_ERROR_EAGAIN;  // libssh2 will call again
  }
  const std::string given = request.signature_for_library();
  *size = given.size();
  // NOLINTNEXTLINE(cppcoreguidelines-no-malloc,cppcoreguidelines-owning-memory): libssh2 frees it.
  *signature = static_cast<unsigned char*>(std::malloc(*size));
  if (*signature == nullptr) return LIBSSH2_ERROR_ALLOC;
  std::memcpy(*signature, given.data(), *size);
  if (given != *request.signature_) request.placeholder_ = *signature;
  return 0;
}

std::string KeyRequest::signature_for_library() const {
  // libssh2 1.10 names the signatures of ecdsa certificates correctly.
  const bool is_misnamed = !has_rsa_sha2() && is_certificate_type(method_) && !method_.starts_with("ecdsa-");
  // For a signature that is longer than the key, libssh2 would move its packet.
  const bool fits = signature_->size() > kCertificateSuffix.size() && signature_->size() <= public_key_.size();
  return is_misnamed && fits ? signature_->substr(kCertificateSuffix.size()) : *signature_;
}

// libssh2 first allocates its copy of the name, then the packet. It copies the key into the packet after both.
void KeyRequest::allocated(std::span<char> block) {
  if (++allocations_ != 2) return;
  packet_ = block;
  std::copy(public_key_.begin(), public_key_.end(), offered_.begin());
}

// libssh2 frees the signature after it has appended it to the packet, and before it sends the packet.
void KeyRequest::freeing(const void* block) {
  if (block != placeholder_) return;
  placeholder_ = nullptr;
  const std::string written = WireWriter().string(method_).string(signature_for_library()).take();
  const std::string wanted = WireWriter().string(plain_type(method_)).string(*signature_).take();
  // The signed data is the session id and the packet without the signature. The signature's length comes next.
  WireReader signed_data(data_);
  signed_data.string();
  const std::size_t at = signed_data.rest().size() + sizeof(std::uint32_t);
  if (at + written.size() > packet_.size()) return;
  const std::span<char> end = packet_.subspan(at, written.size());
  if (std::ranges::equal(end, written)) std::ranges::copy(wanted, end.begin());
}

}  // namespace opshost::ssh
