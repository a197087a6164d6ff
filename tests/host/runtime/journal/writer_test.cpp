// The journal's file: durable before it is told, one sync for many, room for what has to be said later.
#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/journal/copy/sender.hpp"
#include "host/runtime/journal/run_journal.hpp"

using namespace opshost;
using namespace opshost::journal;

namespace {

std::string content_of(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

std::string line(const std::string& text) {
  return encode_unnumbered(
      {.number = 0, .time = "2026-03-01T05:02:11.250Z", .kind = "log", .fields = {{"text", text}}});
}

/// The texts of the records, with their numbers.
std::string written() {
  std::ifstream file("run/journal.jsonl");
  std::string text;
  for (std::string one; std::getline(file, one);) {
    const auto record = decode(one);
    REQUIRE(record);
    text += std::to_string(record->number) + " " + record->text("text") + "\n";
  }
  return text;
}

struct Fixture {
  Fixture() {
    std::filesystem::create_directories("run/values");
    file = Descriptor(::open("run/journal.jsonl", O_WRONLY | O_CREAT | O_TRUNC | O_APPEND, 0600));
  }
  ~Fixture() { std::filesystem::remove_all("run"); }

  void turn_until(const std::function<bool()>& reached) {
    while (!reached()) io.run_one();
  }

  asio::io_context io;
  asio::executor_work_guard<asio::io_context::executor_type> work{io.get_executor()};
  Descriptor file;
};

}  // namespace

TEST_CASE("lines of one turn share one sync, and stand in order") {
  Fixture fixture;
  Writer writer(fixture.io, std::move(fixture.file), 0, 0, "run");
  int told = 0;
  for (int i = 0; i < 200; ++i) {
    writer.append({.text = line("line " + std::to_string(i)), .done = [&told](const std::optional<Error>& failure) {
                     CHECK_FALSE(failure);
                     ++told;
                   }});
  }
  fixture.turn_until([&] { return told == 200; });
  CHECK(writer.syncs() == 1);
  const auto text = written();
  CHECK(text.starts_with("1 line 0\n2 line 1\n"));
  CHECK(text.ends_with("199 line 198\n200 line 199\n"));
}

TEST_CASE("a line nobody waits for goes out with the next that somebody does, before it") {
  Fixture fixture;
  Writer writer(fixture.io, std::move(fixture.file), 0, 0, "run");
  writer.append({.text = line("quiet")});
  bool told = false;
  writer.append({.text = line("durable"), .done = [&](const std::optional<Error>&) { told = true; }});
  fixture.turn_until([&] { return told; });
  CHECK(written() == "1 quiet\n2 durable\n");
  CHECK(writer.syncs() == 1);
}

TEST_CASE("flush needs no loop; the writer's end writes what is queued") {
  Fixture fixture;
  {
    Writer writer(fixture.io, std::move(fixture.file), 0, 0, "run");
    writer.append({.text = line("one")});
    CHECK_FALSE(writer.flush());
    CHECK(written() == "1 one\n");
    writer.append({.text = line("two")});
  }
  CHECK(written() == "1 one\n2 two\n");
}

TEST_CASE("a value's file is there before the line that names it") {
  Fixture fixture;
  Writer writer(fixture.io, std::move(fixture.file), 0, 0, "run");
  bool told = false;
  writer.append({.text = line("see values/1.json"),
                 .done = [&](const std::optional<Error>& failure) { told = !failure; },
                 .files = {{"values/1.json", "[1]"}}});
  fixture.turn_until([&] { return told; });
  CHECK(content_of("run/values/1.json") == "[1]");
  struct stat status{};
  REQUIRE(::stat("run/values/1.json", &status) == 0);
  CHECK((status.st_mode & 0777) == 0600);
}

TEST_CASE("a write that fails is final") {
  Fixture fixture;
  Writer writer(fixture.io, Descriptor(::open("/dev/full", O_WRONLY)), 0, 0, "run");
  std::vector<std::string> codes;
  const auto note = [&codes](const std::optional<Error>& failure) {
    codes.push_back(failure ? failure->code() : "fine");
  };
  writer.append({.text = line("lost"), .done = note});
  fixture.turn_until([&] { return codes.size() == 1; });
  writer.append({.text = line("later"), .done = note});
  fixture.turn_until([&] { return codes.size() == 2; });
  CHECK(codes == std::vector<std::string>{"journal.broken", "journal.broken"});
}

TEST_CASE("who waits for a line to be written does not wait for the disk") {
  Fixture fixture;
  Writer writer(fixture.io, std::move(fixture.file), 0, 0, "run");
  bool told = false;
  writer.append({.text = line("written"),
                 .done = [&](const std::optional<Error>& failure) { told = !failure; },
                 .until = Until::written});
  fixture.turn_until([&] { return told; });
  CHECK(written() == "1 written\n");
  CHECK(writer.syncs() == 0);
}

TEST_CASE("lines that share a write are all told of its failure") {
  Fixture fixture;
  Writer writer(fixture.io, Descriptor(::open("run/journal.jsonl", O_RDONLY)), 0, 0, "run");
  std::vector<std::string> codes;
  const auto note = [&](const std::optional<Error>& failure) { codes.emplace_back(failure ? failure->code() : ""); };
  for (int i = 0; i < 3; ++i) {
    writer.append({.text = line("lost"), .room = Room::reserved, .done = note, .until = Until::written});
  }
  fixture.turn_until([&] { return codes.size() == 3; });
  CHECK(codes == std::vector<std::string>(3, "journal.broken"));
}

TEST_CASE("a line that is due soon is synced although no other line follows") {
  Fixture fixture;
  Writer writer(fixture.io, std::move(fixture.file), 0, 0, "run");
  bool told = false;
  writer.append({.text = line("soon"),
                 .done = [&](const std::optional<Error>& failure) { told = !failure; },
                 .until = Until::soon});
  fixture.turn_until([&] { return told; });
  CHECK(written() == "1 soon\n");
  while (writer.syncs() == 0) fixture.io.run_one_for(std::chrono::milliseconds(10));
}

TEST_CASE("a line that is due soon does not wait for the copy, and reaches it although no other line follows") {
  Fixture fixture;
  Writer writer(fixture.io, std::move(fixture.file), 0, 0, "run");
  writer.append({.text = line("first")});
  REQUIRE_FALSE(writer.flush());
  std::array<int, 2> requests{};
  std::array<int, 2> answers{};
  REQUIRE(::pipe(requests.data()) == 0);
  REQUIRE(::pipe(answers.data()) == 0);
  const Descriptor received(requests[0]);
  const Descriptor answer(answers[1]);
  auto link = std::make_unique<CopyLink>("copy", Descriptor(requests[1]), Descriptor(answers[0]));
  writer.keep_copy(std::make_shared<CopySender>(std::move(link), RunFolder{.id = "run", .path = "run"}));

  bool told = false;
  writer.append({.text = line("soon"),
                 .done = [&](const std::optional<Error>& failure) { told = !failure; },
                 .until = Until::soon});
  fixture.turn_until([&] { return told; });
  std::string request(4096, '\0');
  REQUIRE(::read(received.get(), request.data(), request.size()) > 0);
  CHECK(request.find(R"("text":"soon")") != std::string::npos);
  // One answer for that request, and one for the flush.
  const auto synced = std::string(kCopyAnswer) + "synced\n";
  REQUIRE(write_all(answer.get(), synced + synced) == 0);
  CHECK_FALSE(writer.flush());
  CHECK_FALSE(writer.copy_failure());
  writer.keep_copy(nullptr);
}
