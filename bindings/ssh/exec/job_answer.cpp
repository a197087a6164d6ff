#include "bindings/ssh/exec/job_answer.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "bindings/ssh/exec/command_line.hpp"
#include "bindings/ssh/exec/job_script.hpp"
#include "bindings/ssh/exec/secret_variables.hpp"
#include "host/runtime/base/text/output_text.hpp"

namespace opshost::ssh {

namespace {

constexpr std::size_t kLongestName = 200;
/// The verb of the job script that sends the output before the state.
constexpr std::string_view kStream = "stream";

/// Converts a job's name to a folder name: all but plain letters and digits become %XX.
std::string folder_name(const std::string& name) {
  if (name.empty()) throw Error("usage.argument", "the job has an empty name");
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string folder;
  for (const char letter : name) {
    const auto byte = static_cast<unsigned char>(letter);
    const bool plain = (byte >= '0' && byte <= '9') || (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
                       byte == '-' || byte == '_' || (byte == '.' && !folder.empty());
    if (plain) {
      folder += letter;
    } else {
      folder += '%';
      folder += kDigits[byte >> 4U];
      folder += kDigits[byte & 15U];
    }
  }
  if (folder.size() > kLongestName) {
    throw Error("usage.argument", "the job's name is too long: " + describe(Value(name)));
  }
  return folder;
}

std::optional<std::int64_t> number(std::string_view text) {
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(value) : std::nullopt;
}

Error job_error(const Connection& connection, const std::string& name, const std::string& what) {
  return Error("ssh.job_unknown", connection.name() + ": job " + name + ": " + what).on(connection.name());
}

/// Splits a line into its first word and the rest.
std::pair<std::string, std::string> split(const std::string& line) {
  const std::size_t space = std::min(line.find(' '), line.size());
  return {line.substr(0, space), line.substr(std::min(space + 1, line.size()))};
}

/// Parses "0 - 12 0", "137 KILL 0 0", "125 cwd 0 40", "0 - 245760 0 /root/.opshost/jobs/db1/list".
bool read_end(const std::string& text, JobAnswer& job) {
  const auto [code, after_code] = split(text);
  const auto [how, sizes] = split(after_code);
  const auto [output, after_output] = split(sizes);
  const auto [errors, folder] = split(after_output);
  job.full_folder = folder;
  job.status.exit_code = number(code);
  job.no_directory = how == "cwd";
  if (!job.no_directory && how != "-") job.signal = "SIG" + how;
  const auto output_size = number(output);
  const auto errors_size = number(errors);
  if (!job.status.exit_code || !output_size || !errors_size) return false;
  job.output_size = static_cast<std::uint64_t>(*output_size);
  job.errors_size = static_cast<std::uint64_t>(*errors_size);
  return true;
}

/// Keeps the last `most` bytes of an output. Returns how many of the `all` bytes written are missing.
std::uint64_t keep_end(std::string& output, Size most, std::uint64_t all) {
  if (output.size() > most.bytes) output.erase(0, output.size() - most.bytes);
  return all > output.size() ? all - output.size() : 0;
}

/// Removes the line with the mark from the output, and returns the text after the mark; nullopt: the line is missing or
/// incomplete.
std::optional<std::string> take_line(const JobQuestion& question, std::string& output) {
  const std::size_t begin = output.find(question.mark);
  const std::size_t end = begin == std::string::npos ? begin : output.find('\n', begin);
  if (end == std::string::npos) return std::nullopt;
  const std::size_t from = begin + question.mark.size();
  std::string line = output.substr(from, end - from);
  const std::size_t kept = question.verb == kStream ? begin : 0;
  output.erase(kept, end + 1 - kept);
  return line;
}

bool begins_job(const JobQuestion& question) {
  return question.verb == "start" || question.verb == "run" || question.verb == kStream;
}

}  // namespace

JobQuestion::JobQuestion(std::string verb, std::string name, const std::vector<std::string>& arguments)
    : verb(std::move(verb)), name(std::move(name)), mark(random_token()) {
  command.argv = {"/bin/sh", "-c", kJobScript, "opshost-job", this->verb, folder_name(this->name), mark};
  command.argv.insert(command.argv.end(), arguments.begin(), arguments.end());
}

std::vector<std::string> begin_arguments(const Command& command, const RunOptions& options) {
  std::vector<std::string> arguments{std::to_string(input_with_secret_variables(options).size()),
                                     options.cwd.value_or("")};
  if (!options.env.empty()) {
    arguments.emplace_back("env");
    for (const auto& [name, value] : options.env) {
      if (!net::is_secret(value)) arguments.push_back(name + "=" + net::reveal(value));
    }
    const auto reads_secrets = script_for_secret_variables(options);
    // The shell would take such a program name for a variable assignment.
    if (!reads_secrets.empty() || command.argv.front().contains('=')) {
      arguments.insert(arguments.end(), {"/bin/sh", "-c", reads_secrets + "exec \"$@\"", "sh"});
    }
  }
  arguments.insert(arguments.end(), command.argv.begin(), command.argv.end());
  return arguments;
}

std::string no_place(const JobQuestion& question, const CommandResult& answer) {
  const std::string beginning = question.mark + "noplace ";
  const std::size_t at = answer.output.find(beginning);
  if (at == std::string::npos) return {};
  const std::size_t from = at + beginning.size();
  return answer.output.substr(from, answer.output.find('\n', from) - from);
}

JobAnswer take_answer(const Connection& connection, const JobQuestion& question, CommandResult& answer) {
  if (const std::string why = no_place(question, answer); !why.empty()) throw job_error(connection, question.name, why);
  const auto line = take_line(question, answer.output);
  take_line(question, answer.errors);
  const auto [word, rest] = split(line.value_or(""));
  JobAnswer job;
  if (word == "running") {
    job.status.state = JobState::running;
    job.status.pid = number(rest);
  } else if (word == "ended" && read_end(rest, job)) {
    job.status.state = JobState::ended;
  } else if (word == "unknown") {
    job.status.state = JobState::unknown;
    job.status.reason = rest;
  } else if (word != "never") {
    throw job_error(connection, question.name,
                    "the host did not report the state of the job" + what_it_wrote(answer.output, answer.errors))
        .maybe_applied(begins_job(question));
  }
  return job;
}

Error unknown_job(const Connection& connection, const std::string& name, const JobStatus& status) {
  if (status.state == JobState::never_began) {
    return job_error(connection, name, "no job has that name: it never started, or was deleted");
  }
  return job_error(connection, name, status.reason.value_or("no reason given") + "; check its effects on the host")
      .maybe_applied(true);
}

void throw_if_cut(const Connection& connection, const std::string& name, const JobAnswer& job) {
  if (job.full_folder.empty()) return;
  const std::string end =
      job.signal ? "by " + *job.signal : "with exit code " + std::to_string(job.status.exit_code.value_or(0));
  throw Error("ssh.no_space", connection.name() + ": job " + name + " ended " + end +
                                  ", but its output may be incomplete: the disk of " + job.full_folder +
                                  " was full; free some space there, or run it with tracked = false")
      .on(connection.name())
      .maybe_applied();
}

JobResult result_of(const Connection& connection, const JobQuestion& question, CommandResult answer, Size max_output,
                    bool has_on_line) {
  const JobAnswer job = take_answer(connection, question, answer);
  if (job.status.state != JobState::ended) throw unknown_job(connection, question.name, job.status);
  if (has_on_line) throw_if_cut(connection, question.name, job);
  JobResult ended;
  ended.no_directory = job.no_directory;
  ended.result = std::move(answer);
  CommandResult& result = ended.result;
  if (!job.full_folder.empty()) result.disk_full = true;
  result.signal = job.signal;
  result.exit_code = job.signal ? std::nullopt : job.status.exit_code;
  result.output_dropped = keep_end(result.output, max_output, job.output_size);
  result.errors_dropped = keep_end(result.errors, max_output, job.errors_size);
  return ended;
}

}  // namespace opshost::ssh
