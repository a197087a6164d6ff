#include "bindings/ssh/transport/openssh/askpass.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/os/write_all.hpp"

namespace opshost::ssh {

namespace {

// Opens both pipes without blocking, so that it ends if opshost has gone.
constexpr std::string_view kAskpassScript = R"(#!/bin/sh
cd "${0%/*}" || exit 1
exec 3<>answers 4<answers 3>&-
kind=${2-$SSH_ASKPASS_PROMPT}
printf '%s:%s\0' "$kind" "$1" 1<>questions
echo "debug1: asked opshost" >&2
[ "$kind" != none ] || exit 0
IFS= read -r line <&4 && printf '%s\n' "$line"
)";

// Include is the one place where ssh takes "~" from $HOME.
constexpr std::string_view kHomeConfig = "Include ~/.ssh/config\nInclude /etc/ssh/ssh_config\n";

/// Returns an errno, or 0.
int create_private_file(const std::string& path, std::string_view text) {
  const Descriptor file(open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0700));
  return file ? write_all(file.get(), text) : errno;
}

bool suits_askpass(const char* folder) {
  // A socket's path has at most 107 bytes, and ssh appends 17 to the name while it creates the socket.
  constexpr std::size_t kLongestFolder = 60;
  if (folder == nullptr) return false;
  const std::string_view path = folder;
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '/' || c == '.' || c == '-' || c == '_';
  };
  struct statvfs info{};
  return path.starts_with('/') && path.size() <= kLongestFolder && std::ranges::all_of(path, is_plain) &&
         access(folder, W_OK) == 0 && statvfs(folder, &info) == 0 && (info.f_flag & ST_NOEXEC) == 0;
}

Descriptor make_named_pipe(const std::string& path) {
  return Descriptor(mkfifo(path.c_str(), 0600) == 0 ? open(path.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC) : -1);
}

}  // namespace

Askpass::Askpass() {
  // Logins that need no answers also work where nothing may be executed.
  const std::array<const char*, 4> folders{std::getenv("XDG_RUNTIME_DIR"), std::getenv("TMPDIR"), "/tmp", "/var/tmp"};
  const auto* const found = std::ranges::find_if(folders, suits_askpass);
  const std::string parent = found == folders.end() ? "/tmp" : *found;
  const auto failure = [&parent](int error) {
    return Error("ssh.system",
                 "files for ssh cannot be created in " + parent + ": " + errno_text(error) + "; set TMPDIR");
  };
  folder_ = parent + "/opshost-ssh-XXXXXX";
  if (mkdtemp(folder_.data()) == nullptr) throw failure(errno);
  questions_ = make_named_pipe(folder_ + "/questions");
  answers_ = make_named_pipe(folder_ + "/answers");
  int error = questions_ && answers_ ? create_private_file(script(), kAskpassScript) : errno;
  if (error == 0) error = create_private_file(home_config(), kHomeConfig);
  if (error == 0) return;
  remove();
  throw failure(error);
}

void Askpass::remove() noexcept {
  std::error_code ignored;
  std::filesystem::remove_all(folder_, ignored);
}

std::optional<Askpass::Question> Askpass::next_question() {
  std::array<char, 4096> buffer{};
  const auto size = ::read(questions_.get(), buffer.data(), buffer.size());
  if (size > 0) received_.append(buffer.data(), static_cast<std::size_t>(size));
  const std::size_t end = received_.find('\0');
  if (end == std::string::npos) return std::nullopt;
  const std::size_t colon = received_.find(':');
  Question question{received_.substr(0, colon), received_.substr(colon + 1, end - colon - 1)};
  received_.erase(0, end + 1);
  return question;
}

void Askpass::answer(std::string_view line) {
  // A second line would be taken for the next answer.
  const int error = write_all(answers_.get(), std::string(line.substr(0, line.find('\n'))) + "\n");
  if (error != 0) throw Error("ssh.system", "an answer cannot be passed to ssh: " + errno_text(error));
}

}  // namespace opshost::ssh
