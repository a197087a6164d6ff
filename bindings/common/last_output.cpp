#include "bindings/common/last_output.hpp"

#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/declare/operation.hpp"

namespace opshost::place {

namespace {

std::string quoted_output(const Command& command, std::string_view output, std::string_view errors, bool is_cut) {
  // The stdout of a sensitive command is often the secret itself, so it is quoted only if there is no stderr.
  std::string text = command.sensitive ? what_it_wrote(output, errors) : what_it_wrote_to_both(output, errors);
  if (text != what_it_wrote({}, {})) return text;
  if (is_cut) return "; `max_output` has kept no line of its output";
  return output.empty() && errors.empty() ? text : "; it wrote only empty lines";
}

}  // namespace

std::string last_output(const Command& command, const CommandOutput& result) {
  return quoted_output(command, result.output, result.errors, result.output_dropped + result.errors_dropped > 0);
}

std::string last_output(const Command& command, const CommandResult& result) {
  const CommandOutput& output = result;
  return (result.disk_full ? " (the host's disk was full, so output may be missing)" : "") +
         last_output(command, output);
}

std::string last_output(const Command& command, const StoppedCommand& stopped) {
  if (!stopped.is_output_known) return "; its output could not be read from the host";
  return quoted_output(command, stopped.output, stopped.errors, stopped.is_output_cut);
}

bool is_in_sensitive_step(Call& call) {
  auto* operation = dynamic_cast<lua::Operation*>(&call);
  return operation != nullptr && operation->intent().sensitive;
}

}  // namespace opshost::place
