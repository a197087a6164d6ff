#include "bindings/common/argument_checks.hpp"
#include "bindings/common/environment_from_lua.hpp"
#include "bindings/common/new_file_mode.hpp"
#include "bindings/docker/container/changed_paths.hpp"
#include "bindings/docker/container/create.hpp"
#include "bindings/docker/container/dependents.hpp"
#include "bindings/docker/container/list.hpp"
#include "bindings/docker/container/logs.hpp"
#include "bindings/docker/container/recreate.hpp"
#include "bindings/docker/engine/cluster.hpp"
#include "bindings/docker/engine/engine.hpp"
#include "bindings/docker/engine/events.hpp"
#include "bindings/docker/engine/images.hpp"
#include "bindings/docker/engine/networks.hpp"
#include "bindings/docker/engine/pull.hpp"
#include "bindings/docker/engine/volumes.hpp"
#include "bindings/docker/errors.hpp"
#include "bindings/docker/exec/exec.hpp"
#include "bindings/docker/exec/tracked.hpp"
#include "bindings/docker/files/file_commands.hpp"
#include "bindings/docker/files/files.hpp"
#include "bindings/net/named_error.hpp"
#include "host/cli/binding.hpp"
#include "host/runtime/gate/touches_nothing.hpp"
#include "host/runtime/json/to_lua.hpp"

namespace opshost::docker {

namespace {

using namespace lua;

std::shared_ptr<Container> known_container(std::shared_ptr<Connection> engine, std::string id, std::string name) {
  return std::make_shared<Container>(std::move(engine), std::move(id), std::move(name));
}

const Raises kReaches{"docker.unreachable", "docker.connection_lost", "docker.permission", "docker.tls",
                      "docker.tls_file",    "docker.protocol",        "docker.server",     "docker.invalid",
                      "docker.too_large",   "docker.api_version"};
const Raises kRuns{"docker.exit", "docker.timeout", "docker.not_running", "docker.conflict"};
const Raises kPrograms{"docker.exit", "docker.timeout", "docker.not_running", "docker.conflict"};
const Raises kFiles{"docker.wrong_type", "docker.in_memory"};
const Raises kOwned{"docker.owner", "docker.user_unknown", "docker.not_running"};
const Raises kNamed{"docker.not_found", "docker.ambiguous"};
const Raises kRegistry{"docker.login", "docker.credentials", "docker.not_found", "docker.registry"};

/// A lookup that returns nullopt instead of throwing docker.not_found.
template <class T, Awaitable<std::shared_ptr<T>> (*Lookup)(Call&, std::shared_ptr<Connection>, std::string)>
Awaitable<std::optional<std::shared_ptr<T>>> if_found(Call& call, std::shared_ptr<Connection> engine,
                                                      std::string name) {
  std::optional<std::shared_ptr<T>> found;
  try {
    found = co_await Lookup(call, std::move(engine), std::move(name));
  } catch (const Error& error) {
    if (error.code() != "docker.not_found") throw;
  }
  co_return found;
}

Awaitable<void> write_text(Call& call, std::shared_ptr<Container> container, std::string path, net::SecretText content,
                           WriteFileOptions options) {
  options.new_file_mode = place::mode_of_new_file(content);
  auto writing =
      container->write_file(call, std::move(path), net::take_revealed(std::move(content)), std::move(options));
  co_await std::move(writing);
}

void declare_engine(Module& module) {
  module.type<Connection>("Engine", "A Docker engine", &Connection::subject)
      .observe("alive", engine_alive, {}, "Check whether the engine answers",
               Raises{"docker.permission", "docker.tls", "docker.tls_file"},
               Returns{"false if nothing answers; a refusal is an error"})
      .observe("ping", &Connection::ping, {}, "Connect to the engine, or raise an error", kReaches)
      .observe("version", engine_version, {}, "Show the engine's version", kReaches)
      .observe("info", engine_info, {}, "Read the engine's system information, like `docker info`", kReaches,
               Returns{"the engine's JSON document"})
      .observe("read_clock", engine_info, {}, "Read the document that has its SystemTime", kReaches, Hidden{})
      .observe("containers", list_containers, {{"options", "filters"}}, "List containers", kReaches)
      .observe("container", find_container, {{"name", "its name, or the start of its id"}}, "Get a container", kNamed,
               kReaches, TouchesPath{1})
      .observe("find_container", if_found<Container, find_container>, {{"name", "its name, or the start of its id"}},
               "Find a container that may not exist", Raises{"docker.ambiguous"}, kReaches,
               Returns{"nil if it does not exist"}, TouchesPath{1})
      .observe("known_container", known_container, {{"id", "its whole id"}, {"name", "its name"}},
               "The handle of a container that a resumed step has read before", Hidden{}, Reach::nothing)
      .change("create", create_container, {{"options", "settings of the new container"}},
              "Create a container without starting it",
              Says{"create a container[ {name}] from {image}[, to run {command}][, with the mounts {volumes}]"},
              Raises{"docker.not_found", "docker.conflict"}, kReaches, Returns{"the container"}, Checks{&check_create})
      .observe("find_exec", find_exec, {{"id", "the exec_id of a program run in a container"}},
               "Read the state of a program that was run in a container", kReaches,
               Returns{"nil if the engine has no record of it any more: some minutes after its end, and after the end "
                       "of the container or a restart of the engine"})
      .observe("images", list_images, {{"options", "filters"}}, "List images", kReaches)
      .observe("image", find_image, {{"name", "\"lab/busybox:1\", or an id"}}, "Get an image", kNamed, kReaches,
               TouchesPath{1})
      .observe("find_image", if_found<Image, find_image>, {{"name", "\"lab/busybox:1\", or an id"}},
               "Find an image that may not exist", kReaches, Returns{"nil if it does not exist"}, TouchesPath{1})
      .change("load_image", load_images, {{"path", "local file written by `docker save`"}, {"options", "the timeout"}},
              "Load images from a file", Says{"load images from {path}"}, SendsFile{1}, Repeatable{},
              Raises{"docker.file", "docker.load_failed"}, kReaches, Returns{"names or ids of the loaded images"})
      .change("pull", pull_image,
              {{"name", "\"registry.example.com/shop:2.1\", or with a digest: \"shop@sha256:...\""},
               {"options", "login, platform, progress"}},
              "Download an image from its registry. Without a login in the options it uses that of the docker command "
              "on this machine: from DOCKER_AUTH_CONFIG, a credential helper, or config.json. If it fails, the name "
              "still refers to the same image as before",
              Says{"pull the image {name}[ for {platform}][ as the user {user}][anonymous? without a login]"},
              Repeatable{}, kRegistry, kReaches, Checks{&check_pull})
      .observe("registry_digest", registry_digest, {{"name", "the image, as for `pull`"}, {"options", "the login"}},
               "Query the registry for the digest of an image, without pulling it. It logs in like `pull`, so a plan "
               "or a precondition can check the login and the name. Needs Docker 17.06",
               kRegistry, kReaches, Returns{"\"sha256:...\""}, Reach::nothing)
      .observe("networks", list_networks, {{"options", "filters"}}, "List networks", kReaches)
      .observe("network", find_network, {{"name", "its name or id"}}, "Get a network", kNamed, kReaches, TouchesPath{1})
      .observe("find_network", if_found<Network, find_network>, {{"name", "its name or id"}},
               "Find a network that may not exist", kReaches, Returns{"nil if it does not exist"}, TouchesPath{1})
      .observe("volumes", list_volumes, {{"options", "filters"}}, "List volumes, sorted by name", kReaches)
      .destroy("delete_volume", delete_volume, {{"name", "its whole name"}},
               "Remove a volume with all its data. The engine refuses if a container uses it, also a stopped one",
               Says{"delete the volume {name} with its data"}, Raises{"docker.not_found", "docker.conflict"}, kReaches,
               Checks{&check_volume_name})
      .observe("events", events_of, {{"options", "filters and timeout"}},
               "Iterate over the engine's events; reconnects when the engine restarts", kReaches)
      .closes();
}

void declare_container(Module& module) {
  module.type<Container>("Container", "A container of an engine", &Container::subject)
      .observe("id", &Container::id, {}, "Its id")
      .observe("name", &Container::name, {}, "Its name")
      .observe("inspect", &Container::inspect, {}, "Read all details of the container, like `docker inspect`", kNamed,
               kReaches, Returns{"the engine's JSON document"})
      .observe("read_stats", &Container::stats, {}, "Read the engine's counters", kNamed, kReaches, Hidden{})
      // Not `inspect` itself, because that would use up the answers that a test has for the script's own calls.
      .observe("read_settings", &Container::inspect, {}, "Read its settings before `recreate`", kNamed, kReaches,
               Hidden{})
      .observe("read_changes", changed_paths, {}, "List the paths that differ from its image", kNamed, kReaches,
               Hidden{})
      .observe("read_dependents", running_dependents, {}, "List the containers that refer to it", kReaches, Hidden{})
      .observe("read_stopped_dependents", stopped_dependents, {}, "The same for those that do not run", kReaches,
               Hidden{})
      .observe("status", &Container::status, {}, "Read its state", kNamed, kReaches)
      .change("start", &Container::start, {}, "Start the container, unless it is running",
              Says{"start the container {self}"}, Repeatable{}, kNamed, Raises{"docker.conflict"}, kReaches,
              Reach::servers)
      .change("stop", &Container::stop, {{"options", "grace and timeout"}},
              "Stop the container gracefully, if it is running", Says{"stop the container {self}[ ({grace} to exit)]"},
              Repeatable{}, kNamed, kReaches, Reach::servers)
      .change("restart", &Container::restart, {{"options", "grace and timeout"}}, "Restart it",
              Says{"restart the container {self}[ ({grace} to exit)]"}, kNamed, kReaches, Reach::servers)
      .change("kill", &Container::kill, {{"options", "which signal"}}, "Send a signal to its main process",
              Says{"kill the container {self}[ with {signal}]"}, kNamed, Raises{"docker.not_running"}, kReaches,
              Reach::servers)
      .change("pause", &Container::pause, {}, "Pause all its processes", Says{"pause the container {self}"}, kNamed,
              Raises{"docker.not_running", "docker.conflict"}, kReaches, Reach::servers)
      .change("unpause", &Container::unpause, {}, "Resume its processes", Says{"resume the container {self}"}, kNamed,
              Raises{"docker.conflict"}, kReaches, Reach::servers)
      .change("rename", &Container::rename, {{"name", "its new name"}}, "Rename it",
              Says{"rename the container {self} to {name}"}, kNamed, Raises{"docker.conflict"}, kReaches,
              TouchesPath{1})
      .change("update", &Container::update, {{"options", "the settings to change"}},
              "Change its limits or its restart policy",
              Says{"change settings of the container {self}[, restart policy {restart}][, memory {memory}][, memory "
                   "and swap {memory_swap}][, processors {cpus}][, processor shares {cpu_shares}][, on processors "
                   "{cpuset}][, processes {pids}]"},
              Repeatable{}, kNamed, kReaches, Checks{&check_update})
      .destroy("delete", &Container::delete_container, {{"options", "whether to kill it, and to delete its volumes"}},
               "Delete it with all its data, except in mounts",
               Says{"delete the container {self}[force?, also if it runs][volumes?, with its volumes]"}, kNamed,
               Raises{"docker.conflict"}, kReaches, Reach::servers)
      .destroy("recreate", &Container::recreate, {{"options", "the differences from the old one"}},
               "Replace it by a new container with the same settings. If that fails, the old one is restored, and the "
               "error describes its state. The old one is kept if it has files outside of mounts. It refuses a "
               "container that others link to or share a namespace with, one of Swarm or Kubernetes, and one of "
               "Compose with `keep_old`, with files outside of mounts, or with inline configs or secrets",
               Says{"replace the container {self} by a new one[ of the image {image}][ ({grace} to exit)]"}, kNamed,
               Raises{"docker.conflict", "docker.recreate", "docker.timeout"}, kReaches, Returns{"the new container"},
               Reach::servers)
      .observe("wait_exited", &Container::wait_exited, {{"options", "timeout and interval"}},
               "Wait until it has exited", Raises{"wait.timeout"}, kNamed, kReaches)
      .observe("wait_running", &Container::wait_running, {{"options", "timeout and interval"}},
               "Wait until it runs. With a restart policy it must have run for 1 s, and for 10 s if it has crashed "
               "before, but at most for half of the timeout. So a crash loop does not count as running",
               Raises{"wait.timeout"}, kNamed, kReaches)
      .observe("wait_healthy", &Container::wait_healthy, {{"options", "timeout and interval"}},
               "Wait until its health check succeeds", Raises{"wait.timeout", "docker.no_healthcheck"}, kNamed,
               kReaches)
      .observe("logs", &Container::logs, {{"options", "which lines"}}, "Iterate over the lines of its log", kNamed,
               kReaches)
      .observe("read", &Container::run,
               {{"command", "the program and its arguments"}, {"options", "options of the run"}},
               "Run a read-only program in the container; a plan runs it too", kRuns, kNamed, kReaches,
               Returns{"its result"}, Reach::anything)
      .change("run", &Container::run, {{"command", "the program and its arguments"}, {"options", "options of the run"}},
              "Run a program that makes changes in the container; a plan only shows it",
              Says{"run {command} in the container {self}[ as {as_user}][ in {cwd}]"
                   "[, saving its stdout in {stdout_file} on this machine]"},
              kRuns, kNamed, kReaches, Raises{"command.stdout_file"}, Returns{"its result"}, Reach::anything,
              Checks{&check_command})
      .observe("read_file", &Container::read_file, {{"path", "the file"}, {"options", "size limit"}},
               "Read a whole file in it. Unlike `docker cp`, it reads a file in a bind mount with `cat` in the running "
               "container, which keeps its old file or directory if the source is replaced on the host",
               kFiles, kNamed, kReaches, Returns{"its bytes"}, TouchesPath{1})
      .observe("stat", &Container::stat,
               {{"path", "the file, directory or link"}, {"options", "whether to follow links"}},
               "Read type, size and mode of a path in it", kNamed, Raises{"docker.in_memory"}, kReaches, TouchesPath{1})
      .observe("exists", &Container::exists, {{"path", "the file, directory or link"}},
               "Read the status of a path in it that may not exist", kNamed, Raises{"docker.in_memory"}, kReaches,
               Returns{"nil if it does not exist"}, TouchesPath{1})
      .change("write_file", write_text,
              {{"path", "the file"}, {"content", "the new content"}, {"options", "mode, owner, group, parents"}},
              "Replace a file's content in it. Not atomic: the engine deletes the old file and then writes the new one",
              Says{"write {path} in the container {self}"}, Repeatable{}, kFiles, kOwned, kNamed,
              Raises{"docker.conflict"}, kReaches, TouchesPath{1}, place::checks_path_and_mode(check_path))
      .change("mkdir", &Container::mkdir, {{"path", "the directory"}, {"options", "mode, owner, group, parents"}},
              "Create a directory in it. An existing one is not changed, and is an error if it has another mode, owner "
              "or group than the given ones",
              Says{"create the directory {path} in the container {self}"}, Repeatable{}, kFiles, kOwned, kNamed,
              kReaches, TouchesPath{1}, place::checks_path_and_mode(check_path))
      .observe("list", &Container::list, {{"path", "the directory"}, {"options", "what to list"}},
               "List a directory in it, sorted by name; needs a running container with sh and stat", kPrograms, kNamed,
               kReaches, TouchesPath{1})
      .observe("checksum", &Container::checksum, {{"path", "the file"}, {"options", "which checksum"}},
               "Compute the checksum of a file in it; needs a running container with sha256sum or the like", kPrograms,
               kNamed, kReaches, Returns{"lower-case hexadecimal digits"}, TouchesPath{1})
      .change("chmod", &Container::chmod,
              {{"path", "the file or directory"}, {"mode", "permissions in octal: \"0644\""}},
              "Change the permissions of a path in it; needs a running container with chmod",
              Says{"set the mode of {path} in the container {self} to {mode}"}, Repeatable{}, kPrograms, kNamed,
              kReaches, TouchesPath{1}, place::checks_path_and_mode(check_path))
      .destroy("delete_path", &Container::delete_path,
               {{"path", "the file, link or directory"}, {"options", "recursive or not"}},
               "Delete a file, link or directory in it; needs a running container with rm",
               Says{"delete {path} in the container {self}[recursive?, with everything in it]"}, kPrograms, kNamed,
               kReaches, TouchesPath{1}, place::checks_path_and_mode(check_path_to_delete));
}

void declare_image(Module& module) {
  module.type<Image>("Image", "An image of an engine", &Image::subject)
      .observe("id", &Image::id, {}, "Its id")
      .observe("name", &Image::name, {}, "The name that the handle was created with")
      .observe("inspect", &Image::inspect, {}, "Read all details of the image, like `docker image inspect`", kNamed,
               kReaches, Returns{"the engine's JSON document"})
      .change("tag", &Image::tag, {{"name", "\"repository:tag\"; the default tag is \"latest\""}},
              "Add a tag to the image", Says{"give the image {self} also the name {name}"}, Repeatable{}, kNamed,
              Raises{"docker.conflict"}, kReaches)
      .destroy("delete", &Image::delete_image, {{"options", "whether to force it"}},
               "Remove the tag that the handle was created with; removing the last tag deletes the image. It refuses "
               "if that tag has moved to another image since",
               Says{"delete the image {self}[force?, also if containers use it]"}, kNamed, Raises{"docker.conflict"},
               kReaches);
}

void declare_network(Module& module) {
  module.type<Network>("Network", "A network of an engine", &Network::subject)
      .observe("id", &Network::id, {}, "Its id")
      .observe("name", &Network::name, {}, "Its name")
      .observe("inspect", &Network::inspect, {}, "Read all details of the network, like `docker network inspect`",
               kNamed, kReaches, Returns{"the engine's JSON document"})
      .change("connect", &Network::connect,
              {{"container", "its name or id"}, {"options", "its address and names in the network"}},
              "Connect a container to it", Says{"connect the container {container} to the network {self}[ as {ip}]"},
              kNamed, Raises{"docker.conflict"}, kReaches)
      .change("disconnect", &Network::disconnect, {{"container", "its name or id"}, {"options", "whether to force it"}},
              "Disconnect a container from it", Says{"disconnect the container {container} from the network {self}"},
              kNamed, Raises{"docker.conflict"}, kReaches);
}

void declare_cluster(Module& module) {
  module.observe("cluster", cluster_of,
                 {{"engines", "engines by host name, or a list of endpoints"},
                  {"options", "options for connecting to a list of endpoints"}},
                 "Use several engines as one", Returns{"the cluster"});
  module.type<Cluster>("Cluster", "Several engines used as one", &Cluster::subject)
      .observe("listing", &Cluster::listing, {{"options", "which containers"}},
               "List the containers of all engines, and the engines that did not answer", Reach::servers)
      .observe("containers", &Cluster::containers, {{"options", "which containers"}},
               "List the containers of all engines; an engine that does not answer is an error",
               Raises{"docker.incomplete"}, Reach::servers)
      .observe("container", &Cluster::container, {{"name", "its name or its complete id"}},
               "Get a container from any engine. A lookup by name needs an answer from all engines, because "
               "several may use the name",
               Raises{"docker.not_found", "docker.ambiguous", "docker.incomplete"}, Reach::servers)
      .observe("engine", &Cluster::engine, {{"host", "name of its host"}}, "Get the engine of one host",
               Raises{"docker.not_found"});
}

void declare_errors(Module& module) {
  module.error("docker.incomplete", "some engines of the cluster did not answer, so the result may be incomplete",
               "check the engines named in the message; listing() returns the containers of the others");
  module.error<EngineRefusal>("docker.not_found",
                              "the container, image, network, volume or program does not exist on this engine",
                              "check the spelling");
  module.error<EngineRefusal>("docker.ambiguous", "several ids start with this text", "give more characters of the id");
  module.error<EngineRefusal>(
      "docker.conflict", "the request conflicts with the current state, or the name is taken",
      "resolve the conflict in the message, then retry: for example rename, stop or unpause the container");
  module.error<EngineRefusal>("docker.not_running", "the container does not run", "start it with start()");
  module.error<EngineRefusal>("docker.invalid", "the engine refused an invalid request",
                              "change the value that the engine names at the end of the message");
  module.error<EngineRefusal>("docker.server", "the engine failed while handling the request",
                              "check the engine's log: journalctl -u docker");
  module.error<EngineRefusal>("docker.permission", "no permission to use the engine or its socket",
                              "over ssh, use --sudo, or set ssh_as_user=root in the inventory; on this machine, run "
                              "opshost as root or as a member of the socket's group");
  module.error("docker.unreachable", "no connection to the engine", "check that the engine runs, and its endpoint");
  module.error("docker.connection_lost", "the connection was lost before the answer was complete",
               "check that the engine still runs; for a change check err.maybe_applied before you repeat it");
  module.error<net::TlsRefusal>(
      "docker.tls", "the TLS connection failed",
      "renew or replace the certificate that the message names; err.detail.problem has the kind of problem");
  module.error("docker.tls_file", "the client certificate, its key or the CA file cannot be used",
               "check the path, permissions and PEM content of the file in the message");
  module.error("docker.protocol", "the response is not from a Docker engine, or is corrupt",
               "check which program listens on the endpoint");
  module.error("docker.too_large", "the answer is too large to be held in memory", "use filters to request less");
  module.error("docker.api_version",
               "the engine does not support this call, or not in the API version that was asked for",
               "use an API version that the message names, upgrade the engine, or leave out the option; opshost needs "
               "Docker 1.11 or newer");
  module.error("docker.no_healthcheck", "the container has no health check",
               "use wait_running, or run a check of your own with `read`");
  module.error<CommandResult>("docker.exit", "the program ended with an exit code that `accept` does not list",
                              "read the program's stderr in the message; add the code to `accept` if it is expected");
  module.error<StoppedCommand>("docker.timeout", "no answer within `timeout`; a running program was killed",
                               "set a longer `timeout` on the call (or on the step, for a command without its own), or "
                               "find out what the program waits for");
  module.error("docker.wrong_type",
               "the path is a directory where a file is needed, or a file where a directory is needed",
               "check the path for typos, and the type of file at it");
  module.error("docker.owner", "the engine cannot set the owner of the file, or does not report the current owner",
               "write the file with a program in the container, or set `owner` and `group`");
  module.error("docker.user_unknown", "the container has no such user or group",
               "check the spelling of the name, or give the numeric id");
  module.error("docker.in_memory",
               "the path is in memory of the container (tmpfs, /dev, /proc, /sys), which the engine cannot access",
               "use programs of the container: read({\"cat\", path}), or run(...) with stdin");
  module.error("docker.file", "a local file cannot be read", "check the path for typos, and the type of file at it");
  module.error<EngineRefusal>("docker.load_failed", "the engine could not load the images",
                              "check that the file was written by `docker save` and is complete");
  module.error<EngineRefusal>("docker.login", "the registry refused the login, or needs one",
                              "check the user and the password, or run `docker login REGISTRY` on this machine; some "
                              "registries also answer this for a repository that does not exist");
  module.error("docker.credentials", "the docker command's login cannot be read",
               "repair the file or the credential helper in the message, or give `user` and `password`");
  module.error<EngineRefusal>("docker.registry", "the engine could not get the image from the registry",
                              "check that the engine's machine reaches the registry and trusts its certificate, and "
                              "that its disk is not full");
  module.error("docker.recreate", "a container could not be recreated",
               "fix the cause in the message, and check the old container: the message describes its state");
}

void declare(Module& module) {
  module.subject("engine");
  module.doc(
      "Docker engines over their Unix socket, over TCP with TLS and client certificates, or through an ssh connection. "
      "Names are those of the docker command. Without an endpoint `connect` takes the engine that the docker command "
      "would use: that of DOCKER_HOST (with DOCKER_TLS, DOCKER_TLS_VERIFY and DOCKER_CERT_PATH), of DOCKER_CONTEXT, or "
      "of the current context. With TLS it always verifies the certificate, and DOCKER_CERT_PATH alone enables TLS.\n\n"
      "The API version is the newest that both sides support, from 1.23 (Docker 1.11) on. How each is tested:\n\n"
      "- 1.41 (Docker 20.10, Podman 5.4) and 1.51 (Docker 28.5): against real engines.\n"
      "- 1.23 (Docker 1.11): against Docker 20.10 with that API version, and with mock responses based on the "
      "documentation. Docker 1.11 itself was not tested.\n"
      "- 1.22, only from classic Swarm 1.2: with a mock based on its source code, in front of Docker 20.10.\n"
      "- 1.24, 1.25, 1.30, 1.35, 1.40 (Docker 1.12 to 19.03): against Docker 20.10 and 28.5 with those API versions; "
      "Docker 28.5 does not support 1.23.\n"
      "- 1.42 to 1.50 (Docker 23 to 28.1): untested.\n"
      "- Newer ones: opshost uses 1.51, or the engine's minimum version if that is higher; only this choice is "
      "tested.\n\n"
      "A feature that an old engine lacks is emulated (`env` and `cwd` of a program, `cpus`, lists by network) or "
      "refused with docker.api_version; nothing is silently ignored.");
  module.example(
      "local docker = require \"docker\"\n"
      "local engine = docker.connect(\"unix:///var/run/docker.sock\")\n"
      "if engine:alive() then\n"
      "  for _, container in ipairs(engine:containers({ status = \"running\" })) do print(container.name) end\n"
      "end");
  module.observe("connect", connection_for,
                 {{"endpoint",
                   "\"unix:///var/run/docker.sock\", \"tcp://host:2376\"; default is the engine of the docker command"},
                  {"options", "certificates, jump host"}},
                 "Create a handle for an engine; it connects on first use", Returns{"the engine"});
  // `via` refers to ssh's handle, which is undeclared in a build without ssh.
  if (auto& way = handle_class<net::Route>().type; way.doc.empty())
    way.doc = "An ssh connection, as a route to a network";
  // Declared first, because functions of Engine refer to these types.
  declare_container(module);
  declare_image(module);
  declare_network(module);
  declare_engine(module);
  declare_cluster(module);
  module.observe("ask_tracked", ask_tracked, {{"note", "the journal's"}, {"options", "timeout and interval"}},
                 "Read the result of a program whose end was missed", Hidden{});
  const Touches nothing{gate::kTouchesNothing};
  module.observe("registry_of", registry_of, {{"name"}}, "The registry of an image", Hidden{}, nothing)
      .observe("check_create", check_create, {{"options"}}, "Refuse wrong options of `create`", Hidden{}, nothing)
      .observe("use_login", use_login, {{"registry"}, {"login"}}, "Set the default login", Hidden{}, nothing);
  declare_errors(module);
}

}  // namespace

cli::Binding binding() {
  return {.modules = {{"docker", "Docker engines, their containers, images and networks", declare}}};
}

}  // namespace opshost::docker
