"""Three ssh hosts with homes of their own, a pool, and operators with state directories of their own."""

import contextlib
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import subprocess
import time
from dataclasses import dataclass

HERE = pathlib.Path(__file__).resolve().parent
HOSTS = {"web1": "127.9.1.1", "web2": "127.9.1.2", "web3": "127.9.1.3"}
RUN_ID = r"\d{8}-\d{6}-\w+"


@dataclass
class Result:
    code: int
    text: str

    @property
    def printed(self):
        """The commands in the output, without the word `opshost`."""
        lines = re.findall(r"(?:^ +|: +)\S*opshost ((?:run|resume) .*)$", self.text, re.M)
        return [shlex.split(line) for line in lines]

    def command_with(self, part):
        return next(words for words in self.printed if part in " ".join(words))


class Site:
    def __init__(self, binary, folder, port):
        self.binary, self.folder, self.style = binary, folder, "own"
        (folder / "hosts.ini").write_text("".join(
            f"{name} ansible_host={address} ansible_port={port} ansible_user=root"
            f" ansible_ssh_private_key_file={folder}/key"
            f" ansible_ssh_common_args='-o UserKnownHostsFile={folder}/known_hosts'\n"
            for name, address in HOSTS.items()))
        shutil.copy(HERE / "gate", folder)
        self.reset()

    def reset(self):
        for name in ("pool", "operators", *HOSTS):
            shutil.rmtree(self.folder / name, ignore_errors=True)
            (self.folder / name).mkdir()
        for name in HOSTS:
            for file in (f"{name}/release", f"{name}/loaded", f"pool/{name}", f"pool/api-{name}"):
                (self.folder / file).write_text("1")
        (self.folder / "log").write_text("")
        self.set_fault("")

    def set_fault(self, fault):
        (self.folder / "fault").write_text(fault)

    def releases(self, file="release"):
        return [int((self.folder / name / file).read_text()) for name in HOSTS]

    def out(self):
        return {name for name in HOSTS if not (self.folder / "pool" / name).exists()}

    def log(self):
        return [line.split() for line in (self.folder / "log").read_text().splitlines()]

    def record(self, host):
        return next((self.folder / host / ".opshost/runs").iterdir())

    def edit_records(self, pattern, replacement):
        for file in self.folder.glob("web?/.opshost/runs/*"):
            file.write_text(re.sub(pattern, replacement, file.read_text()))

    def restart_hosts(self):
        self.edit_records(r"(?m)^\S+ ", "earlier-boot ")

    def set_clocks(self, year):
        """As if the operators' clocks had shown that year so far."""
        self.edit_records(r'"time":"\d+', f'"time":"{year}')

    def slow_down(self, host, seconds):
        """The next shell on the host needs so long to start."""
        (self.folder / host / ".bashrc").write_text(f'rm "$HOME/.bashrc"; sleep {seconds}\n')

    def checkout(self, operator):
        """Each operator has the procedure at another path."""
        folder = self.folder / "operators" / operator
        if not folder.exists():
            folder.mkdir()
            shutil.copy(HERE / "deploy.lua", folder)
        return folder

    def lose_disk(self, operator):
        shutil.rmtree(self.checkout(operator) / "state", ignore_errors=True)

    def last_run(self, operator):
        return max(os.listdir(self.checkout(operator) / "state/runs"))

    def start(self, operator, words, terminal=None):
        folder = self.checkout(operator)
        environment = {"PATH": "/usr/bin:/bin", "HOME": str(folder), "OPSHOST_STATE": str(folder / "state"),
                       "SITE": str(self.folder), "STYLE": self.style,
                       "OPSHOST_INVENTORY": str(self.folder / "hosts.ini")}
        argv = ["setsid", "--ctty"] * bool(terminal)
        argv += ["sh", "-c", 'echo $$ >"$SITE/pid"; exec "$@"', "sh", self.binary, *words]
        return subprocess.Popen(argv, cwd=folder, env=environment, stdin=terminal or subprocess.DEVNULL,
                                stdout=terminal or subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def run(self, operator, *words, fault=""):
        self.set_fault(fault)
        result = self.result_of(self.start(operator, words))
        if result.code == -signal.SIGKILL:
            self.await_orphans()
        self.set_fault("")
        return result

    @staticmethod
    def result_of(child):
        text = child.communicate(timeout=120)[0]
        return Result(child.returncode, text)

    @contextlib.contextmanager
    def holding(self, operator, words, fault):
        """Starts a run, and yields its process once a gate waits with `hold` or `outlive`, or the run has ended."""
        held, deadline = self.folder / "held", time.monotonic() + 120
        self.set_fault(fault)
        child = self.start(operator, words)
        try:
            while not held.exists() and child.poll() in (None, -signal.SIGKILL):
                if time.monotonic() > deadline:
                    raise RuntimeError("the run has not come to its gate")
                time.sleep(0.02)
            self.set_fault("")
            yield child
        finally:
            held.unlink(missing_ok=True)

    def await_orphans(self):
        """With hosts in parallel, a `gate` can outlive the killed run. Its work would count as that of the next one."""
        deadline = time.monotonic() + 30
        programs = {bytes(self.folder / "gate"), os.fsencode(self.binary)}  # before its exec, a gate is an opshost
        while any(programs.intersection(words[:2]) for words in command_lines()):
            if time.monotonic() > deadline:
                raise RuntimeError("a gate of the killed run has not ended")
            time.sleep(0.02)

    def deploy(self, operator, release, *words, fault=""):
        return self.run(operator, "run", "deploy.lua", "--release", str(release), *words, fault=fault)


def command_lines():
    for file in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            yield file.read_bytes().split(b"\0")


def await_server(port, server):
    deadline = time.monotonic() + 30
    while True:
        with contextlib.suppress(ConnectionRefusedError), socket.create_connection((HOSTS["web3"], port)):
            return
        if server.poll() is not None or time.monotonic() > deadline:
            raise RuntimeError("sshd has not started")
        time.sleep(0.02)


@contextlib.contextmanager
def site(binary, folder, port=12290):
    """Needs root, and runs in the lab's network."""
    folder = pathlib.Path(folder)
    for key in ("key", "host_key"):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder / key], check=True)
    public = (folder / "host_key.pub").read_text()
    (folder / "known_hosts").write_text("".join(f"[{address}]:{port} {public}" for address in HOSTS.values()))
    (folder / "sshd.conf").write_text(
        f"HostKey {folder}/host_key\nAuthorizedKeysFile {folder}/key.pub\nStrictModes no\nPidFile none\n"
        "LogLevel VERBOSE\nKexAlgorithms curve25519-sha256\nSubsystem sftp internal-sftp\n"
        + "".join(f"ListenAddress {address}:{port}\n" for address in HOSTS.values())
        + "".join(f"Match LocalAddress {address}\nSetEnv HOME={folder}/{name}\n" for name, address in HOSTS.items()))
    server = subprocess.Popen(["/usr/sbin/sshd", "-D", "-f", folder / "sshd.conf", "-E", folder / "sshd.log"])
    try:
        await_server(port, server)
        yield Site(binary, folder, port)
    finally:
        server.terminate()
        server.wait()
