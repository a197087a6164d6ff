#pragma once
// Reads the known_hosts files of OpenSSH: plain and hashed names, patterns, [host]:port, @revoked, @cert-authority.
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace opshost::ssh {

struct KnownKey {
  std::string type;  ///< "ssh-ed25519"
  std::string key;   ///< bytes of the public key
  bool revoked = false;
  std::string file;
  int line = 0;
  bool without_port = false;  ///< the entry has the name without a port, but the server uses another port than 22
};

/// The content of one file.
class KnownHosts {
 public:
  /// Skips invalid lines, as OpenSSH does. Throws Error("ssh.known_hosts") for a file that is not text.
  static KnownHosts parse(std::string text, const std::string& file);

  /// The keys of a host by its name in the files: "db1" for port 22, "[db1]:2222" for others. Includes revoked keys
  /// whose pattern matches the name.
  [[nodiscard]] std::vector<KnownKey> keys_of(const std::string& name) const;
  /// The keys of the certificate authorities for a host.
  [[nodiscard]] std::vector<std::string> authorities_of(const std::string& name) const;
  /// Possible reasons for a missing key: the host's line contains a character that only looks like a blank.
  [[nodiscard]] std::vector<std::string> notes_of(const std::string& name) const;

 private:
  struct Entry {
    std::string names;
    KnownKey key;
  };
  struct Note {
    std::string names;
    std::string text;
  };
  void add(Entry entry);

  std::vector<Entry> entries_;
  /// Indexes of the entries with plain names, by name in lower case: a file may have thousands of lines, and a script
  /// hundreds of hosts.
  std::unordered_map<std::string, std::vector<std::size_t>> named_;
  std::vector<std::size_t> others_;  ///< indexes of the entries with patterns or hashed names
  std::vector<Entry> authorities_;
  std::vector<Note> notes_;
};

/// "db1" or "[db1]:2222".
std::string known_name(const std::string& host, int port);
/// Builds a line for known_hosts.
std::string known_line(const std::string& name, std::string_view public_key);

}  // namespace opshost::ssh
