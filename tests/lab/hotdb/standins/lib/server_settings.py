"""conf/server.xml of a compute node, which is read at the start only."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

from component import Refused
from mysql_client import Login


@dataclass(frozen=True)
class Address:
    host: str
    port: int


@dataclass(frozen=True)
class ConfigServer:
    """A server that has the config database."""

    login: Login
    schema: str


class Settings:
    """The properties by their names; a name that is missing or empty is an error only where it is needed."""

    def __init__(self, path: Path) -> None:
        try:
            system = ElementTree.parse(path).getroot().find("system")
        except ElementTree.ParseError as error:
            raise Refused(f"{path} is not XML: {error}") from error
        properties = [] if system is None else system.findall("property")
        self._values = {one.get("name", ""): (one.text or "").strip() for one in properties}

    def text(self, name: str) -> str:
        if value := self._values.get(name):
            return value
        raise Refused(f"server.xml has no value for {name}")

    def number(self, name: str) -> int:
        return int(self.text(name))

    def is_cluster(self) -> bool:
        return self.number("haMode") in (1, 4, 5)

    def is_in_recovery_room(self) -> bool:
        """Nodes there serve no clients until the rooms are switched."""
        return self.number("haMode") in (3, 5)

    def is_backup(self) -> bool:
        return self.text("haState") == "backup"

    def virtual_address(self) -> str:
        """Empty if the node has none."""
        return self._values.get("VIP", "")

    def partner(self) -> Address | None:
        """The manager port of the primary, which only a backup has to know."""
        host, _, port = self._values.get("haNodeHost", "").partition(":")
        return Address(host, int(port)) if port else None

    def config_servers(self) -> list[ConfigServer]:
        """The one in use first, then the backup, which is optional."""
        servers = [self._config_server("url", "username", "password")]
        if self._values.get("bakUrl"):
            servers.append(self._config_server("bakUrl", "bakUsername", "bakPassword"))
        return servers

    def _config_server(self, url: str, user: str, password: str) -> ConfigServer:
        found = re.match(r"jdbc:mysql://([^:/]+):(\d+)/(\w+)", self.text(url))
        if not found:
            raise Refused(f"server.xml: {url} is not jdbc:mysql://HOST:PORT/DATABASE")
        login = Login(found[1], int(found[2]), self.text(user), self.text(password))
        return ConfigServer(login, found[3])
