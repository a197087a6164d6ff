"""The compute node (class HotdbStartup): its start, its ports and its role."""

from __future__ import annotations

import asyncio
import logging
import random
import socket
import time
from dataclasses import dataclass

import component
from component import Refused, is_broken
from config_db import ConfigDb
from election import Election
from listener_links import ListenerLinks
from manager import Manager
from mysql_client import Login, ask
from mysql_server import MysqlServer
from mysql_wire import MysqlError
from server_settings import Settings
from service_port import ServicePort

# A start outlasts the first two polls of a procedure, which are a second apart.
SECONDS_OF_A_START, SECONDS_IF_SLOW = (1.5, 2.5), 30.0
# The default of checkVIPPeriod (latest/standard.md).
SECONDS_BETWEEN_ADDRESS_CHECKS = 0.5


@dataclass(frozen=True)
class Licence:
    """A file in keys/: its limits, and how long it lasts (0: without an end). The format is the lab's own."""

    nodes: int
    # Logical databases. Only licences for 2.5.6 and later have this limit.
    databases: int
    seconds: int

    @property
    def kind(self) -> int:
        return 1 if self.seconds else 3


def read_licence() -> Licence:
    """The largest licence counts, and a node without one ends (2.5.8/service-license.md).

    Licences from before 2.5.6 do not work in later versions (handbook, new licence).
    """
    files = [component.read_properties(path) for path in (component.home() / "keys").iterdir()]
    usable = [
        Licence(int(values["nodes"]), int(values.get("databases", 0)), int(values["days"]) * 86400)
        for values in files
        if ("databases" in values) == component.release().at_least("2.5.6")
    ]
    if not usable:
        raise Refused("keys/ has no licence for this version")
    return max(usable, key=lambda licence: (licence.nodes, licence.databases))


def has_address(address: str) -> bool:
    with socket.socket() as probe:
        try:
            probe.bind((address, 0))
        except OSError:
            return False
    return True


class Node:
    """One compute node. Its parts exist from start on."""

    service: ServicePort

    def __init__(self) -> None:
        self.release = component.release()
        # Without a build date (latest/standard.md, parameter "version").
        self.greeting = f"5.7.25-HotDB-{self.release.version}"
        self._opening = asyncio.Lock()
        self.settings = Settings(component.home() / "conf" / "server.xml")
        self.config_db = ConfigDb(self.settings.config_servers())
        self.licence = read_licence()
        self.election: Election | None = None
        self.started = self.online_since = time.time()
        self._backup = not self.settings.is_cluster() and self.settings.is_backup()

    @property
    def is_primary(self) -> bool:
        return self.election.is_primary if self.election else not self._backup

    async def start(self) -> None:
        await self._check()
        self.sources = await self.config_db.data_sources()
        if not self.sources:
            raise Refused("the config database has no data source")
        self.listeners = ListenerLinks(self.sources)
        self.service = ServicePort(self.settings.number("serverPort"), self.sources[0])
        await self._open_manager()
        if self.settings.is_cluster():
            self.election = Election(self.settings, self._serve)
            await self.election.start()
        elif not self._backup:
            await self._serve(True)
        self._connection = asyncio.ensure_future(self.config_db.stay_connected())
        if self.settings.virtual_address() and not self.settings.is_cluster():
            self._watch = asyncio.ensure_future(self._watch_address())
        logging.info("started")

    def _lacks_address(self) -> bool:
        address = self.settings.virtual_address()
        return bool(address) and not is_broken("ignores-address") and not has_address(address)

    async def _watch_address(self) -> None:
        """A node with VIP in server.xml goes offline without that address (latest/standard.md, checkVIPPeriod)."""
        while True:
            if self._lacks_address():
                self.service.close()
            await asyncio.sleep(SECONDS_BETWEEN_ADDRESS_CHECKS)

    async def _check(self) -> None:
        """What keeps a node from starting."""
        component.require_java()
        await component.work_for(random.uniform(*SECONDS_OF_A_START))
        if is_broken("start-fails") or is_broken("new-version-fails") and self.release.at_least("2.5.4"):
            raise Refused("the data directory of the node is damaged")
        await self.config_db.require_schema(self.release)
        await self.config_db.require_level()
        nodes = await self.config_db.data_nodes()
        # From 2.5.6 on a node starts with a licence that is too small (2.5.8/service-license.md). No source has the
        # behaviour of older ones.
        if nodes > self.licence.nodes and not self.release.at_least("2.5.6"):
            raise Refused(f"the licence allows {self.licence.nodes} data nodes, and there are {nodes}")
        if is_broken("slow-start"):
            logging.warning("waits for a data source")
            await asyncio.sleep(SECONDS_IF_SLOW)

    async def _open_manager(self) -> None:
        server = MysqlServer(self.greeting, await self.config_db.users(), Manager(self).answer)

        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            await component.pause_while_broken("accepts-and-is-silent")
            await server.serve(reader, writer)

        port = self.settings.number("managerPort")
        await asyncio.start_server(serve, "0.0.0.0", port)
        logging.info("manager port %d is open", port)

    async def _serve(self, wanted: bool) -> None:
        if not wanted or self.settings.is_in_recovery_room():
            self.service.close()
        elif not self.service.is_open:
            await self.service.open()
            self.online_since = time.time()

    async def go_online(self) -> None:
        """The statement "online": opens the service port here, and closes the partner's."""
        async with self._opening:
            if self.service.is_open:
                return
            await self.config_db.require_level()
            # A node may wait 300 s for its storage (latest/standard.md).
            if is_broken("slow-online"):
                await asyncio.sleep(SECONDS_IF_SLOW)
            await self._serve(True)
        self._backup = False
        if partner := self.settings.partner():
            await self._send_offline(Login(partner.host, partner.port, *await self._any_user()))

    async def _any_user(self) -> tuple[str, str]:
        return next(iter((await self.config_db.users()).items()))

    async def _send_offline(self, partner: Login) -> None:
        """The partner may be down: that is the usual reason for a switch."""
        try:
            await ask(partner, "offline")
        except (OSError, MysqlError) as error:
            logging.warning("offline was not accepted by %s:%d: %s", partner.host, partner.port, error)


async def start() -> None:
    await Node().start()


if __name__ == "__main__":
    component.run("hotdb.log", start)
