// opshost bundle FOLDER [TO]: packs a site's scripts with opshost itself, for a machine that has nothing.
//
//   NAME/opshost        runs bin/opshost in site/, wherever it is called
//   NAME/site/          what is taken from the folder (bundle_contents.hpp)
//   NAME/scripts/N/     script libraries from elsewhere, in the order of the search
//   NAME/inventories/N/ inventories from elsewhere
//   NAME/README         how to use it, and what stayed behind
#include <stdlib.h>

#include <algorithm>
#include <fstream>
#include <sstream>

#include "host/cli/bundle/archive.hpp"
#include "host/cli/bundle/bundle_contents.hpp"
#include "host/cli/commands.hpp"
#include "host/runtime/base/command.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

namespace fs = std::filesystem;

constexpr auto kForAll = fs::perms(0755);

struct BundleOptions {
  std::vector<std::string> inventories;
  std::vector<std::string> variables;
  std::vector<std::string> files;
  std::vector<std::string> script_folders;
  std::string program;
};

/// A folder beside the bundle, in which it is made, so that half a bundle never has its name.
class Workshop {
 public:
  explicit Workshop(const fs::path& beside) : path_((beside / ".opshost-bundle-XXXXXX").string()) {
    if (::mkdtemp(path_.data()) == nullptr) {
      throw Error("bundle.failed", "cannot write in " + printable(beside.string()) + " (" + errno_text(errno) +
                                       "); name another place for the bundle");
    }
  }
  ~Workshop() {
    std::error_code failed;
    fs::remove_all(path_, failed);
    if (failed) log(Level::warn, "cannot delete " + printable(path_) + ": " + failed.message());
  }
  Workshop(const Workshop&) = delete;
  Workshop& operator=(const Workshop&) = delete;
  [[nodiscard]] fs::path path() const { return path_; }

 private:
  std::string path_;
};

fs::path existing_folder(const std::string& name) {
  if (!fs::is_directory(name)) throw Error("usage.argument", printable(name) + " is no folder");
  return fs::canonical(name);
}

fs::path program_for(const BundleOptions& options) {
  const bool is_own = options.program.empty();
  auto program = fs::canonical(is_own ? "/proc/self/exe" : options.program);
  if (!needs_libraries(program)) return program;
  if (is_own) {
    throw Error("bundle.failed",
                "this opshost needs shared libraries, which a bare machine does not have; name the static one of "
                "`make package` with --program FILE");
  }
  log(Level::warn, printable(options.program) + " needs shared libraries, and runs only where they are installed");
  return program;
}

/// Scripts name files by paths relative to their site, so they run there. A relative folder of journals stays where the
/// caller meant it.
std::string launcher(const std::string& libraries) {
  return "#!/bin/sh\n"
         "# Runs opshost in the folder site/ beside this file, wherever it is called.\n"
         "self=$0\n"
         "[ ! -L \"$self\" ] || self=$(readlink -f \"$self\")\n"
         "[ \"${self#/}\" != \"$self\" ] || self=$PWD/$self\n"
         "here=$(cd -P \"${self%/*}\" && pwd) || exit 1\n"
         "case ${OPSHOST_STATE:-/} in\n"
         "  /*) ;;\n"
         "  *) export OPSHOST_STATE=\"$PWD/$OPSHOST_STATE\" ;;\n"
         "esac\n" +
         (libraries.empty() ? ""
                            : "export OPSHOST_SCRIPTS=" + libraries + "\"${OPSHOST_SCRIPTS:+:$OPSHOST_SCRIPTS}\"\n") +
         "cd \"$here/site\" && exec \"$here/bin/opshost\" \"$@\"\n";
}

/// Returns their search path, for the launcher.
std::string add_libraries(BundleContents& contents, const std::vector<std::string>& folders, const fs::path& site) {
  std::vector<fs::path> known;
  std::string search_path;
  for (const auto& name : folders) {
    const auto folder = existing_folder(name);
    if (std::ranges::find(known, folder) != known.end()) continue;
    known.push_back(folder);
    auto place = ("site" / folder.lexically_relative(site)).lexically_normal();
    const bool is_of_site = is_in_folder(folder, site) && place.string().find("/.") == std::string::npos;
    if (!is_of_site) {
      place = fs::path("scripts") / std::to_string(known.size());
      contents.add_scripts(folder, place);
    }
    search_path += (search_path.empty() ? "\"$here\"/" : ":\"$here\"/") + shell_word(place.string());
  }
  return search_path;
}

void make_folders(const fs::path& folder) {
  if (fs::exists(folder)) return;
  make_folders(folder.parent_path());
  fs::create_directory(folder);
  fs::permissions(folder, kForAll);
}

void write_contents(const BundleContents& contents, const fs::path& root) {
  make_folders(root / "site");
  for (const auto& [name, file] : contents.files()) {
    const auto path = root / name;
    make_folders(path.parent_path());
    if (file.source.empty()) {
      std::ofstream out(path, std::ios::binary);
      out << file.text;
      out.close();
      if (!out) throw fs::filesystem_error("", path, std::error_code(errno, std::generic_category()));
    } else {
      fs::copy_file(file.source, path);
    }
    fs::permissions(path, file.permissions);
  }
}

void write_bundle(const BundleContents& contents, const std::string& name, const fs::path& to) {
  const Workshop workshop(to.parent_path());
  const auto root = workshop.path() / "in" / name;
  write_contents(contents, root);
  if (!is_archive(to)) return fs::rename(root, to);
  // tar knows the compression by the name.
  const auto archive = workshop.path() / to.filename();
  pack(root.parent_path(), name, archive);
  fs::rename(archive, to);
}

fs::path target_of(const std::vector<std::string>& arguments, const fs::path& site) {
  if (arguments.size() > 2)
    throw Error("usage.argument", "bundle takes a folder and its target, got \"" + printable(arguments[2]) + "\", too");
  auto to = fs::absolute(arguments.size() == 2 ? arguments[1] : "opshost-" + site.filename().string() + ".tar.gz")
                .lexically_normal();
  if (!to.has_filename()) to = to.parent_path();
  if (fs::exists(fs::symlink_status(to)))
    throw Error("usage.argument", printable(to.string()) + " exists already; delete it, or name another target");
  return to;
}

/// "north" for north.tar.gz, and for a folder north.
std::string name_of_bundle(const fs::path& to) {
  auto name = to.filename();
  if (is_archive(to)) name = name.stem().extension() == ".tar" ? name.stem().stem() : name.stem();
  return name.string();
}

int bundle(const std::vector<std::string>& arguments, const BundleOptions& options, const Modules& modules) {
  const auto site = existing_folder(arguments.front());
  const auto to = target_of(arguments, site);
  const auto name = name_of_bundle(to);
  const auto runtime = open_session({}, modules);
  BundleContents contents(site, *runtime);
  contents.add("bin/opshost", {.source = program_for(options), .permissions = kForAll});
  for (const auto& file : options.files) contents.add_named(file);
  const auto start = "  " + printable(shell_word(name + "/opshost")) + " run ";
  std::string usage = options.inventories.empty() ? start + "SCRIPT\n" : "";
  for (const auto& file : options.inventories)
    usage +=
        start + "--inventory " + printable(shell_word(contents.add_inventory(file, options.variables))) + " SCRIPT\n";
  for (const auto& variable : options.variables) {
    if (contents.has_variable(variable)) continue;
    throw Error("usage.option", "--variables names \"" + printable(variable) + "\", which no --inventory has");
  }
  contents.add_scripts(site, "site");
  auto folders = options.script_folders;
  for (auto& folder : lua::default_script_folders()) folders.push_back(std::move(folder));
  contents.add("opshost", {.text = launcher(add_libraries(contents, folders, site)), .permissions = kForAll});
  contents.check_named();
  const auto notes = contents.left_out() + "It runs in its folder site/, wherever it is called:\n" + usage;
  contents.add("README", {.text = "Scripts of a site, and the opshost that runs them.\n" + notes});
  write_bundle(contents, name, to);
  standard_output().write("wrote " + printable(to.string()) + "\n" + notes);
  return 0;
}

Option collecting(const char* name, const char* value_name, const char* doc, std::vector<std::string>& into) {
  return {.name = name, .value_name = value_name, .doc = doc, .set = [&into](const std::string& value) {
            into.push_back(value);
          }};
}

}  // namespace

Command bundle_command(const Modules& modules) {
  auto options = std::make_shared<BundleOptions>();
  return {
      .name = "bundle",
      .summary = "pack a site's scripts and opshost for a machine that has nothing",
      .arguments = "FOLDER [FILE]",
      .required_arguments = 1,
      .options = {collecting("--inventory", "FILE", "take this inventory, without its secrets", options->inventories),
                  {.name = "--variables",
                   .value_name = "NAMES",
                   .doc = "variables of it that are no secrets: a,b,c",
                   .set =
                       [options](const std::string& list) {
                         std::istringstream names(list);
                         for (std::string name; std::getline(names, name, ',');) options->variables.push_back(name);
                       }},
                  collecting("--with", "FILE", "take this file of the site as it is", options->files),
                  collecting("--scripts", "FOLDER", "take these script libraries, too", options->script_folders),
                  {.name = "--program",
                   .value_name = "FILE",
                   .doc = "the opshost to pack, if not this one",
                   .set = [options](const std::string& file) { options->program = file; }}},
      .run = [options, modules](const std::vector<std::string>& arguments) {
        try {
          return bundle(arguments, *options, modules);
        } catch (const fs::filesystem_error& error) {
          throw Error("bundle.failed",
                      "no bundle was made: " + printable(error.path1().string()) + ": " + error.code().message());
        }
      }};
}

}  // namespace opshost::cli
