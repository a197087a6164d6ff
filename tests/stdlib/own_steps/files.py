"""The files of the hosts, and what people and other tools do while a run is stopped."""

import io
import os
import shutil
import tarfile
from pathlib import Path

from procedures import HOSTS

FOREIGN = "written by another tool\n"
BEFORE = {"current": "releases/1", "releases/1/version": "1\n", "etc/shop.conf": "old\n", "etc/motd": "old\n"}
AFTER = {"current": "releases/2", "releases/2/version": "2\n", "etc/shop.conf": "new\n", "etc/motd": "old\nnew\n",
         "etc/limtis.conf": "new\n"}


def create(work, procedures):
    shutil.copytree(procedures, f"{work}/procedures")
    with tarfile.open(f"{work}/procedures/shop.tar", "w") as archive:
        member = tarfile.TarInfo("version")
        member.size = 2
        archive.addfile(member, io.BytesIO(b"2\n"))
    for host in HOSTS:
        for name, content in BEFORE.items():
            path = Path(work, host, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.symlink_to(content) if name == "current" else path.write_text(content)


def picture(work, host):
    """The content of each file, and the target of the link."""
    home = Path(work, host)
    paths = [*home.glob("etc/*"), *home.glob("releases/*/version")]
    contents = {str(path.relative_to(home)): path.read_text() for path in paths}
    return {"current": os.readlink(home / "current"), **contents}


def loaded(files):
    """The part of a picture that the service reads when it reloads."""
    return {name: content for name, content in files.items() if not name.startswith("releases/")}


def has_foreign_text(work, host):
    """Anywhere on the host, also in a backup."""
    return any(path.is_file() and path.read_bytes() == FOREIGN.encode() for path in Path(work, host).rglob("*"))


class Edit:
    """The operator replaces `old` in procedures/files.lua, or deletes its line."""

    def __init__(self, old, new=None, wanted=None, unwanted=()):
        self.old, self.new, self.unwanted = old, new, unwanted
        self.wanted = {name: content for name, content in {**AFTER, **(wanted or {})}.items() if name not in unwanted}

    def __call__(self, work):
        script = Path(work, "procedures/files.lua")
        lines = script.read_text().splitlines(keepends=True)
        assert sum(self.old in line for line in lines) == 1
        script.write_text("".join(line.replace(self.old, self.new) if self.new else "" if self.old in line else line
                                  for line in lines))


def delete_previous_release(work):
    for host in HOSTS:
        if picture(work, host)["current"] != "releases/1":
            shutil.rmtree(f"{work}/{host}/releases/1")


def delete_backups(work):
    for host in HOSTS:
        shutil.rmtree(f"{work}/{host}/backups", ignore_errors=True)


def rewrite_config(work):
    for host in HOSTS:
        Path(work, host, "etc/shop.conf").write_text(FOREIGN)


MEANWHILE = {
    "corrected-path": Edit("limtis", "limits", {"etc/limits.conf": "new\n"}, unwanted=["etc/limtis.conf"]),
    "renamed-step": Edit("config of", "settings of"),
    "deleted-line": Edit("on:line", unwanted=["etc/motd"]),
    "deleted-command": Edit("cache of"),
    "deleted-release": delete_previous_release,
    "deleted-backups": delete_backups,
    "rewritten-file": rewrite_config,
}
