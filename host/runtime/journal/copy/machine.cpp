#include "host/runtime/journal/copy/machine.hpp"

#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/journal/store/order_time.hpp"

namespace opshost::journal {

namespace {

struct MachineInUse {
  CopyMachine machine;
  std::unique_ptr<CopyLink> idle;
  std::map<std::string, CopyMachine> known;  ///< by target
};

MachineInUse& machine_in_use() {
  static MachineInUse used;
  return used;
}

}  // namespace

void use_copy_machine(CopyMachine machine) {
  auto& used = machine_in_use();
  if (machine.target != used.machine.target || machine.login != used.machine.login) used.idle.reset();
  used.known[machine.target] = machine;
  used.machine = std::move(machine);
}

CopyMachine copy_machine_named(const std::string& target) {
  const auto& known = machine_in_use().known;
  return known.contains(target) ? known.at(target) : CopyMachine{target};
}

const std::string& copy_target_in_use() { return machine_in_use().machine.target; }

void with_idle_link(const std::function<void(CopyLink&)>& use) {
  auto& [machine, idle, known] = machine_in_use();
  // A connection may have broken long ago, while the machine is well.
  for (bool is_last = !idle;; is_last = true) {
    if (!idle) idle = std::make_unique<CopyLink>(machine);
    try {
      use(*idle);
      return order_after(time_of_id(idle->greeting().latest));
    } catch (const Error& error) {
      if (error.code() != "journal.copy_lost") throw;
      idle.reset();
      if (is_last) throw;
    }
  }
}

std::unique_ptr<CopyLink> take_idle_link(const std::string& target) {
  return target == copy_target_in_use() ? std::move(machine_in_use().idle) : nullptr;
}

std::string place_of_state() {
  std::string boot;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot;
  struct stat folder{};
  (void)::stat(state_folder().c_str(), &folder);
  return boot + "/" + std::to_string(folder.st_dev) + "/" + std::to_string(folder.st_ino);
}

void check_run_id(const std::string& id) {
  if (id.empty() || id.find_first_not_of("0123456789-") != std::string::npos)
    throw Error("usage.run", "\"" + one_line(id, 80) + "\" is not the id of a run");
}

bool CopyState::is_beginning_of(const RunFolder& own) const {
  std::error_code failed;
  if (size > std::filesystem::file_size(own.journal(), failed) || failed) return false;
  std::string text(size, '\0');
  std::ifstream file(own.journal(), std::ios::binary);
  return file.read(text.data(), static_cast<std::streamsize>(size)) && sha256_hex(text) == sha256;
}

std::optional<CopyState> ask_about_run(CopyLink& link, const std::string& request, const std::string& id) {
  link.send(copy_request(request, "", id));
  const auto line = link.answer();
  if (line == "missing") return std::nullopt;
  std::istringstream words(line);
  CopyState state;
  std::uint64_t format = 0;
  if (!(words >> state.word >> format >> state.size >> state.sha256 >> state.silent_ms)) link.not_understood(line);
  std::getline(words >> std::ws, state.who);
  state.who = one_line(state.who, 200);
  return state;
}

}  // namespace opshost::journal
