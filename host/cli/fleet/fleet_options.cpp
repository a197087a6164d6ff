#include "host/cli/fleet/fleet_options.hpp"

#include <algorithm>
#include <charconv>
#include <filesystem>

namespace opshost::cli {

namespace {

/// The field of the option in `fleet`: max_fail for --max-fail.
Value& fleet_field(ValueMap& fleet, const std::string& option) {
  auto name = option.substr(2);
  std::ranges::replace(name, '-', '_');
  const auto known = std::ranges::find(fleet, name, &ValueMap::value_type::first);
  return known != fleet.end() ? known->second : fleet.emplace_back(std::move(name), Value()).second;
}

/// A resume goes to the folder in which the run began, and a path is meant from where it was typed.
std::string as_typed_here(const std::string& path) {
  for (const char* no_path : {"env:", "file:", "command:", "~/"}) {
    if (path.starts_with(no_path)) return path;
  }
  return path.empty() ? path : std::filesystem::absolute(path).string();
}

Option text_option(ValueMap& fleet, const std::string& name, const std::string& value_name, const char* doc) {
  return {
      .name = name, .value_name = value_name, .doc = doc, .set = [&fleet, name, value_name](const std::string& text) {
        if (text.empty()) throw Error("usage.option", name + " needs a value: " + name + " " + value_name);
        fleet_field(fleet, name) = value_name == "FILE" ? as_typed_here(text) : text;
      }};
}

Option count_option(ValueMap& fleet, const std::string& name, int least, const char* doc) {
  return {.name = name, .value_name = "N", .doc = doc, .set = [&fleet, name, least](const std::string& text) {
            int count = 0;
            const char* const end = text.data() + text.size();
            const auto read = std::from_chars(text.data(), end, count);
            if (read.ec != std::errc() || read.ptr != end || count < least) {
              throw Error("usage.option",
                          name + " takes an integer of at least " + std::to_string(least) + ", got \"" + text + "\"");
            }
            fleet_field(fleet, name) = count;
          }};
}

}  // namespace

std::vector<Option> resumed_fleet_options(RunOptions& options) {
  auto& fleet = options.fleet;
  return standing(Behind::unless_flag,
                  {text_option(fleet, "--image", "IMAGE", "fleet: the image with this version of opshost"),
                   text_option(fleet, "--pod-template", "FILE", "fleet: a Pod in YAML, for the settings of the pods"),
                   {.name = "--with",
                    .value_name = "WHAT",
                    .doc = "fleet: also send this file, or env:NAME, to the pods",
                    .set =
                        [&fleet](const std::string& what) {
                          auto& all = fleet_field(fleet, "--with");
                          if (all.is_null()) all = ValueList();
                          all.get_if<ValueList>()->emplace_back(as_typed_here(what));
                        }},
                   count_option(fleet, "--parallel", 1, "fleet: hosts at the same time in each shard"),
                   count_option(fleet, "--max-fail", 0, "fleet: stop all shards if more hosts have failed")});
}

std::vector<Option> fleet_options(RunOptions& options) {
  auto& fleet = options.fleet;
  auto all =
      standing(Behind::unless_flag,
               {text_option(fleet, "--on", "k8s:CONTEXT", "run as a fleet, in pods of that cluster"),
                count_option(fleet, "--shards", 1, "fleet: the number of pods that share the hosts"),
                text_option(fleet, "--namespace", "NAME", "fleet: the pods' namespace; default: the context's")});
  for (auto& option : resumed_fleet_options(options)) all.push_back(std::move(option));
  // Scripts often have their own --namespace, --image or --parallel, and no plain script can run as a fleet.
  return harmless(for_procedures(std::move(all)));
}

}  // namespace opshost::cli
