"""Makes the packages of all versions: make_packages.py FROM TO.

A line of a template may end in " #@FIRST..LAST": only these versions have it. One of both may be missing.
"""

from __future__ import annotations

import io
import re
import sys
import tarfile
from pathlib import Path

# Versions with their build dates.
NODES = {"2.4.9": "20181120", "2.5.1": "20190601", "2.5.3": "20190821", "2.5.4": "20200320", "2.5.6": "20200901"}
PROGRAMS = {"1.0": "20190301", "1.1": "20200515"}
COMPONENTS = {
    "hotdb-server": NODES,
    "hotdb-management": NODES,
    "hotdb-backup": PROGRAMS,
    "hotdb-listener": PROGRAMS,
}
# Such files exist in the field, and an editor has to keep them so.
WITH_CRLF = {("hotdb-management", "2.5.4", "conf/application.properties")}
# These were added to an installed node, and no later package has them.
WITH_NDBSQL = ("hotdb-server", "2.5.3")
MARK = re.compile(r" #@([\d.]*?)\.\.([\d.]*)$")


def parts_of(version: str) -> tuple[int, ...]:
    return tuple(int(part) for part in version.split("."))


def lines_for(version: str, template: str) -> str:
    """The template's lines that this version has, without their marks."""
    kept = []
    for line in template.splitlines():
        if line.startswith("# shellcheck "):
            continue
        if found := MARK.search(line):
            first, last = found.groups()
            if first and parts_of(version) < parts_of(first) or last and parts_of(version) > parts_of(last):
                continue
        kept.append(MARK.sub("", line))
    return "\n".join(kept) + "\n"


class Package:
    """A tar file with one folder at its top."""

    def __init__(self, path: Path, top: str) -> None:
        self._tar = tarfile.open(path, "w:gz")
        self._top = top

    def _add(self, name: str, kind: bytes, mode: int, content: bytes = b"", link: str = "") -> None:
        entry = tarfile.TarInfo(f"{self._top}/{name}".rstrip("/"))
        entry.type, entry.mode, entry.size, entry.linkname = kind, mode, len(content), link
        self._tar.addfile(entry, io.BytesIO(content))

    def folder(self, name: str) -> None:
        self._add(name, tarfile.DIRTYPE, 0o755)

    def file(self, name: str, content: str, mode: int = 0o644) -> None:
        self._add(name, tarfile.REGTYPE, mode, content.encode())

    def link(self, name: str, target: str) -> None:
        self._add(name, tarfile.SYMTYPE, 0o777, link=target)

    def close(self) -> None:
        self._tar.close()


def add_templates(package: Package, folder: Path, component: str, version: str) -> None:
    for path in sorted(folder.rglob("*")):
        name = str(path.relative_to(folder))
        if path.is_dir():
            package.folder(name)
            continue
        text = lines_for(version, path.read_text())
        if not text.strip():
            continue
        if (component, version, name) in WITH_CRLF:
            text = text.replace("\n", "\r\n")
        package.file(name, text, path.stat().st_mode & 0o777)


def make(templates: Path, out: Path, component: str, version: str, built: str) -> None:
    package = Package(out / f"{component}-{version}-{built}-linux.tar.gz", component)
    package.folder("")
    add_templates(package, templates / component, component, version)
    package.file("bin/control.sh", (templates / "control.sh").read_text())
    package.file("release", f"{version} {built}\n")
    for name in ("logs", "run"):
        package.folder(name)
    # 2.5.8/service-license.md
    if component == "hotdb-server" and parts_of(version) >= (2, 5, 6):
        package.folder("utils")
        package.file("utils/hotdb_license.jar", "")
    if (component, version) == WITH_NDBSQL:
        package.folder("ndbsql")
        package.file("ndbsql/ndbsql", "#!/bin/sh\necho ndbsql\n", 0o755)
        package.link("ndbsql_bin", "ndbsql/ndbsql")
    package.close()


def main(templates: Path, out: Path) -> None:
    for component, versions in COMPONENTS.items():
        for version, built in versions.items():
            make(templates, out, component, version, built)


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]))
