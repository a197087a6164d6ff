#include "host/cli/bundle/archive.hpp"

#include <elf.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <fstream>
#include <vector>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/os/exit_codes_kept.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::cli {

bool is_archive(const std::filesystem::path& name) {
  constexpr std::array<std::string_view, 6> kEndings{".tar", ".tar.gz", ".tgz", ".tar.xz", ".tar.zst", ".tar.bz2"};
  return std::ranges::any_of(kEndings, [&](std::string_view ending) { return name.string().ends_with(ending); });
}

void pack(const std::filesystem::path& parent, const std::string& name, const std::filesystem::path& archive) {
  // Unpacked by root, files of another number could belong to anybody.
  std::vector<std::string> words{"tar",    "--create", "--auto-compress", "--file",      archive.string(), "--owner",
                                 "root:0", "--group",  "root:0",          "--directory", parent.string(),  "--",
                                 name};
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (auto& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  keep_exit_codes();
  pid_t child = 0;
  int status = 0;
  const int failure = ::posix_spawnp(&child, "tar", nullptr, nullptr, arguments.data(), environ);
  while (failure == 0 && ::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  if (failure != 0) {
    throw Error("bundle.failed",
                "tar cannot be run (" + errno_text(failure) + "); install it, or name a folder instead of an archive");
  }
  if (status != 0) throw Error("bundle.failed", "tar could not write the archive; its message is above");
}

bool needs_libraries(const std::filesystem::path& program) {
  std::ifstream file(program, std::ios::binary);
  Elf64_Ehdr header{};
  file.read(reinterpret_cast<char*>(&header), sizeof header);  // NOLINT(*-reinterpret-cast): bytes of a file
  if (!file || std::memcmp(header.e_ident, ELFMAG, SELFMAG) != 0 || header.e_ident[EI_CLASS] != ELFCLASS64)
    throw Error("bundle.failed", printable(program.string()) + " is no program for 64-bit Linux");
  for (std::size_t i = 0; i < header.e_phnum; ++i) {
    Elf64_Phdr part{};
    file.seekg(static_cast<std::streamoff>(header.e_phoff + i * header.e_phentsize));
    file.read(reinterpret_cast<char*>(&part), sizeof part);  // NOLINT(*-reinterpret-cast): bytes of a file
    if (file && part.p_type == PT_INTERP) return true;
  }
  return false;
}

}  // namespace opshost::cli
