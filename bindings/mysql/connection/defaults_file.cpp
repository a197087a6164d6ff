#include "bindings/mysql/connection/defaults_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <functional>
#include <optional>
#include <vector>

#include "bindings/mysql/connection/login_file.hpp"
#include "bindings/mysql/syntax/lexer.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/base/os/home.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/text_encoding.hpp"

namespace opshost::mysql {

namespace {

[[noreturn]] void fail_at(const std::string& path, TextPlace place, const std::string& problem) {
  throw Error("mysql.defaults_file", "the option file " + place_text(path, place) + ": " + problem);
}

constexpr std::string_view kSpace = " \t\r\v\f";

/// Removes the comment: everything from the first # outside of quotes.
std::string_view without_comment(std::string_view line) {
  char quote = '\0';
  bool escaped = false;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if ((c == '\'' || c == '"') && !escaped) {
      if (quote == '\0') {
        quote = c;
      } else if (quote == c) {
        quote = '\0';
      }
    }
    if (c == '#' && quote == '\0') return line.substr(0, i);
    escaped = quote != '\0' && c == '\\' && !escaped;
  }
  return line;
}

bool is_quoted(std::string_view text) {
  return text.size() >= 2 && (text.front() == '"' || text.front() == '\'') && text.back() == text.front();
}

std::string value_of_option(std::string_view text) {
  if (is_quoted(text)) text = text.substr(1, text.size() - 2);
  std::string value;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + 1 == text.size()) {
      value += text[i];
      continue;
    }
    constexpr std::string_view kLetters = "ntrbs\\\"'";
    constexpr std::string_view kMeanings = "\n\t\r\b \\\"'";
    const auto letter = kLetters.find(text[++i]);
    if (letter == std::string_view::npos) {
      value += '\\';
      value += text[i];
    } else {
      value += kMeanings[letter];
    }
  }
  return value;
}

bool is_read_by_every_client(std::string_view section) {
  constexpr std::array<std::string_view, 3> kSections = {"CLIENT", "CLIENT-SERVER", "CLIENT-MARIADB"};
  return std::ranges::contains(kSections, syntax::upper(section));
}

bool is_read_by_mysql_alone(std::string_view section) {
  const std::string name = syntax::upper(section);
  return name == "MYSQL" || name == "MARIADB-CLIENT";
}

/// The name as MariaDB's client reads it: in any case, and abbreviated as far as it stays unambiguous. MySQL's client
/// refuses both forms. Ignoring them would lead to another server or account.
std::string full_option_name(std::string_view written) {
  struct Abbreviation {
    std::string_view shortest;
    std::string_view name;
  };
  constexpr std::array<Abbreviation, 8> kAbbreviations = {{{"ho", "host"},
                                                           {"por", "port"},
                                                           {"so", "socket"},
                                                           {"us", "user"},
                                                           {"pas", "password"},
                                                           {"da", "database"},
                                                           {"prot", "protocol"},
                                                           {"default-c", "default-character-set"}}};
  std::string name = lower_case(written);
  std::ranges::replace(name, '_', '-');
  if (name.starts_with("loose-")) name.erase(0, std::string_view("loose-").size());
  for (const Abbreviation& known : kAbbreviations) {
    if (name.starts_with(known.shortest) && known.name.starts_with(name)) return std::string(known.name);
  }
  return name;
}

struct Include {
  std::string path;
  bool is_folder = false;
};

struct LoginPath {
  std::string name;
  std::vector<std::string> sections{};  ///< all that the file has
  bool is_found = false;
};

/// Parses one text and adds its options to `options`.
class Parser {
 public:
  using OnInclude = std::function<void(const Include&)>;
  Parser(const std::string& path, Defaults& options, OnInclude on_include, LoginPath* login_path = nullptr)
      : path_(path), options_(options), on_include_(std::move(on_include)), login_path_(login_path) {}

  void parse(std::string_view text) {
    all_ = text;
    for (line_ = 1; !text.empty(); ++line_) {
      const auto end = text.find('\n');
      take_line(trimmed(text.substr(0, end), kSpace));
      text = end == std::string_view::npos ? std::string_view() : text.substr(end + 1);
    }
  }

  [[nodiscard]] bool has_password() const { return has_password_; }

 private:
  [[noreturn]] void fail(const std::string& what) const {
    fail_in_file(path_, what + " in line " + std::to_string(line_));
  }

  void take_line(std::string_view line) {
    if (line.empty() || line.front() == '#' || line.front() == ';') return;
    if (find_false_blank(line) == 0) refuse_false_blank(line);
    if (line.front() == '!') return take_include(trimmed(line.substr(1), kSpace));
    if (line.front() == '[') return take_section(line.substr(1));
    if (!in_section_) fail("has an option before the first section");
    if (ours_) take_option(without_comment(line));
  }

  // The path is the rest of the line, including any #.
  void take_include(std::string_view line) {
    const auto word_end = line.find_first_of(" \t");
    const auto word = line.substr(0, word_end);
    if (word != "include" && word != "includedir") return;
    const auto path = word_end == std::string_view::npos ? std::string_view() : trimmed(line.substr(word_end), kSpace);
    if (path.empty()) fail("has !" + std::string(word) + " without a path");
    on_include_({.path = std::string(path), .is_folder = word == "includedir"});
  }

  void take_section(std::string_view line) {
    const auto end = line.find(']');
    if (end == std::string_view::npos) fail("has a section name without ]");
    const auto name = line.substr(0, end);
    refuse_false_blank(name);
    in_section_ = true;
    const auto section = name.substr(0, name.find_last_not_of(" \t") + 1);
    for_terminal_ = is_read_by_mysql_alone(section);
    ours_ = for_terminal_ || is_read_by_every_client(section);
    if (login_path_ == nullptr) return;
    login_path_->sections.emplace_back(section);
    if (lower_case(section) == lower_case(login_path_->name)) ours_ = login_path_->is_found = true;
  }

  void take_option(std::string_view line) {
    const auto equals = line.find('=');
    const auto written = trimmed(line.substr(0, equals), kSpace);
    const auto value = equals == std::string_view::npos ? std::string_view() : trimmed(line.substr(equals + 1), kSpace);
    refuse_false_blank(written);
    if (!is_quoted(value)) refuse_false_blank(value, ", or put the value in quotes if that character is part of it");
    const std::string name = full_option_name(written);
    if (for_terminal_ && name == "default-character-set") return;
    if (name == "password" && !value.empty()) has_password_ = true;
    options_[name] = value_of_option(value);
  }

  /// `text`: a part of the parsed text.
  void refuse_false_blank(std::string_view text, const char* other_way = "") const {
    const auto at = find_false_blank(text);
    if (at == std::string_view::npos) return;
    const auto offset = static_cast<std::size_t>(text.data() - all_.data()) + at;
    fail_at(path_, text_place(all_, offset), false_blank_problem(text.substr(at)) + other_way);
  }

  const std::string& path_;
  Defaults& options_;
  OnInclude on_include_;
  LoginPath* login_path_;
  std::string_view all_;
  std::size_t line_ = 1;
  bool in_section_ = false;
  bool ours_ = false;
  bool for_terminal_ = false;
  bool has_password_ = false;
};

struct File {
  std::string text;
  mode_t mode = 0;
};

/// nullopt: the file does not exist.
std::optional<File> read_file(const std::string& path) {
  const Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0 && errno == ENOENT) return std::nullopt;
  if (file.get() < 0) fail_in_file(path, "cannot be read: " + errno_text(errno));
  struct stat info{};
  if (fstat(file.get(), &info) != 0) fail_in_file(path, "cannot be read: " + errno_text(errno));
  if (!S_ISREG(info.st_mode)) fail_in_file(path, "is not a file");
  if ((info.st_mode & S_IWOTH) != 0) fail_in_file(path, "is world-writable; chmod 0600 it");
  File read_file{.text = {}, .mode = info.st_mode};
  std::array<char, 4096> part;
  for (;;) {
    const ssize_t size = read(file.get(), part.data(), part.size());
    if (size < 0 && errno == EINTR) continue;
    if (size < 0) fail_in_file(path, "cannot be read: " + errno_text(errno));
    if (size == 0) return read_file;
    read_file.text.append(part.data(), static_cast<std::size_t>(size));
    if (read_file.text.size() > (std::size_t{1} << 20)) {
      fail_in_file(path, "is larger than 1MiB, the limit for an option file");
    }
  }
}

/// The files that a client reads in a folder: *.cnf, sorted by name.
std::vector<std::string> files_of(const std::string& folder, const std::string& from) {
  std::vector<std::string> files;
  std::error_code problem;
  for (std::filesystem::directory_iterator entry(folder, problem), end; !problem && entry != end;
       entry.increment(problem)) {
    if (entry->path().extension() == ".cnf") files.push_back(entry->path());
  }
  if (problem) fail_in_file(from, "includes the folder " + describe(Value(folder)) + ": " + problem.message());
  std::ranges::sort(files);
  return files;
}

void take_file(File file, const std::string& path, Defaults& options, int depth, LoginPath* login_path = nullptr);

void follow(const Include& include, const std::string& from, Defaults& options, int depth) {
  constexpr int kDeepest = 10;  // the clients' own limit
  if (depth == kDeepest) fail_in_file(from, "includes itself, or its includes are nested more than 10 files deep");
  const auto files = include.is_folder ? files_of(include.path, from) : std::vector{in_home(include.path)};
  for (const std::string& path : files) {
    // Clients skip an included file that does not exist.
    if (auto file = read_file(path)) take_file(std::move(*file), path, options, depth + 1);
  }
}

void take_file(File file, const std::string& path, Defaults& options, int depth, LoginPath* login_path) {
  if (is_login_file(file.text)) file.text = decrypt_login_file(file.text, path);
  if (const auto problem = decode_text(file.text, OtherBytes::keep)) fail_at(path, problem->place, problem->text);
  Parser parser(path, options, [&](const Include& include) { follow(include, path, options, depth); }, login_path);
  parser.parse(file.text);
  if (parser.has_password() && (file.mode & 077) != 0) {
    fail_in_file(path, "contains a password and is readable by other users; chmod 0600 it");
  }
}

}  // namespace

void fail_in_file(const std::string& path, const std::string& what) {
  throw Error("mysql.defaults_file", "the option file " + describe(Value(path)) + " " + what);
}

Defaults read_defaults(const std::string& path) {
  auto file = read_file(path);
  if (!file) fail_in_file(path, "cannot be read: " + errno_text(ENOENT));
  Defaults options;
  take_file(std::move(*file), path, options, 0);
  return options;
}

Defaults read_login_path(const std::string& path, const std::string& name) {
  const std::string advice = "; create the login path with `mysql_config_editor set`";
  auto file = read_file(path);
  if (!file) fail_in_file(path, "cannot be read: " + errno_text(ENOENT) + advice);
  if (!file->text.empty() && !is_login_file(file->text)) fail_in_file(path, "is not a login file" + advice);
  Defaults options;
  LoginPath wanted{.name = name};
  take_file(std::move(*file), path, options, 0, &wanted);
  if (wanted.is_found) return options;
  const std::string hint = did_you_mean(name, wanted.sections);
  fail_in_file(path, "has no login path " + describe(Value(name)) + (hint.empty() ? advice : hint));
}

Defaults parse_defaults(std::string_view text, const std::string& path) {
  Defaults options;
  Parser(path, options, [](const Include&) {}).parse(text);
  return options;
}

}  // namespace opshost::mysql
