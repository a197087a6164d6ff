"""The statements of a compute node's manager port. What is not listed here gets error 1003, as nobody knows better."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING

from component import Refused, is_broken
from mysql_server import UNSUPPORTED, Done, Rows, unsupported
from mysql_wire import MysqlError

if TYPE_CHECKING:
    from hotdb_server import Node

SECONDS_OF_A_RELOAD = 0.5
NOT_IN_THIS_ROOM = 10192

# Columns as in latest/management-port-command.md. Those with numbers end in #.
CLUSTER = "status host port# server_port# manager_port#"
CONFIG_STATUS = "file position# binlog_do_db binlog_ignore_db executed_gtid_set"
DATASOURCE = (
    "dn# ds type# status# host port schema active# idle# size# unavailable_reason flow_control# listener_status#"
)
SERVER = (
    "uptime online_time used_memory total_memory max_memory max_direct_memory used_direct_memory "
    "reload_time charset role status mode version"
)
SESSION = (
    "id# running trx_started trx_time# trx_query bk_count# bk_dnid# bk_dsid# bk_id# bk_mysqlid# bk_state "
    "bk_closed bk_autocommit bk_host bk_port# bk_db bk_query bk_last_read_time bk_last_write_time"
)
USBKEY = (
    "left_time# usbkey_status# usbkey_type# node_limit# last_check_time usbkey_check_stuck# "
    "last_exception_time last_exception_info exception_count# comment"
)


def clock(moment: float) -> str:
    return time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(moment))


def duration(seconds: float) -> str:
    whole = int(seconds)
    return f"{whole // 3600}h {whole // 60 % 60}m {whole % 60}s"


async def is_reachable(host: str, port: int) -> bool:
    try:
        _, writer = await asyncio.open_connection(host, port)
    except OSError:
        return False
    writer.close()
    return True


class Manager:
    """Answers for one node."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self._loaded = time.time()
        self._statements: dict[str, Callable[[], Awaitable[Done | Rows]]] = {
            "show @@version": self._version,
            "show @@server": self._server,
            "show @@cluster": self._cluster,
            "select * from cluster": self._cluster,
            "show @@usbkey": self._usbkey,
            "show @@session": self._session,
            "show @@database": self._database,
            "show @@datasource": self._datasource,
            "show @@config_master_status": self._config_status,
            "reload @@config": self._reload,
            "online": self._online,
            "offline": self._offline,
        }

    async def answer(self, text: str) -> Done | Rows:
        statement = " ".join(text.rstrip("; \t\r\n").split()).lower()
        if statement.startswith("set "):
            return Done()
        if statement not in self._statements:
            raise unsupported(text)
        if is_broken("foreign-answers") and statement == "show @@session":
            return Rows(["session", "state"], [["1", "active"]])
        try:
            return await self._statements[statement]()
        except (Refused, OSError) as error:
            raise MysqlError(UNSUPPORTED, str(error)) from error

    async def _version(self) -> Rows:
        built = f" {self._node.release.built}" if is_broken("reports-build") else ""
        return Rows(["version"], [[self._node.greeting + built]])

    async def _server(self) -> Rows:
        node = self._node
        # Without a meaning here, but of the right shape.
        memory: list[str | int | None] = ["256M", "1024M", "4096M", "24576M", "64M"]
        online = duration(time.time() - node.online_since) if node.service.is_open else duration(0)
        role, status = ("MASTER" if node.is_primary else "BACKUP"), ("ON" if node.service.is_open else "OFF")
        times: list[str | int | None] = [duration(time.time() - node.started), online]
        rest: list[str | int | None] = [clock(self._loaded), "utf8", role, status, "READ-WRITE", node.release.version]
        return Rows(SERVER.split(), [times + memory + rest])

    async def _cluster(self) -> Rows:
        members = self._node.election.members() if self._node.election else []
        return Rows(
            CLUSTER.split(),
            [
                ["PRIMARY" if one.primary else "SECONDARY", one.host, one.port, one.server_port, one.manager_port]
                for one in members
            ],
        )

    async def _usbkey(self) -> Rows:
        licence = self._node.licence
        columns = USBKEY.split()
        row: list[str | int | None] = [licence.seconds, 1, licence.kind, licence.nodes, clock(time.time())]
        row += [0, None, None, 0, None]
        # 2.5.8/service-license.md
        if self._node.release.at_least("2.5.6"):
            columns.insert(4, "logicdb_limit#")
            row.insert(4, licence.databases)
        return Rows(columns, [row])

    async def _session(self) -> Rows:
        """trx_started is a time (2.5.6.1/hotdb-server-manager-commands.md)."""
        result = Rows(SESSION.split())
        for one in self._node.service.sessions.values():
            began = f"{clock(one.transaction_began)}.000" if one.transaction_began else None
            result.rows.append([one.id, str(one.running).upper(), began, *[None] * (len(SESSION.split()) - 3)])
        return result

    async def _database(self) -> Rows:
        """The logical databases, like SHOW DATABASES (2.5.6.1/hotdb-server-manager-commands.md)."""
        names = {one.schema for one in await self._node.config_db.data_sources()}
        return Rows(["database"], [[name] for name in ["information_schema", *sorted(names)]])

    async def _datasource(self) -> Rows:
        result = Rows(DATASOURCE.split())
        for one in await self._node.config_db.data_sources():
            place = f"{one.host}:{one.port}/{one.schema}"
            listener = int(self._node.listeners.is_connected(one))
            status = int(await is_reachable(one.host, one.port))
            result.rows.append([one.node, place, 1, status, one.host, str(one.port), one.schema, 0, 0, 0, None, 0, listener])
        return result

    async def _config_status(self) -> Rows:
        status = await self._node.config_db.primary_status()
        position = await self._node.config_db.gtid_position()
        names = ("File", "Position", "Binlog_Do_DB", "Binlog_Ignore_DB")
        return Rows(CONFIG_STATUS.split(), [[*(status.get(name) for name in names), position]])

    async def _reload(self) -> Done:
        await asyncio.sleep(SECONDS_OF_A_RELOAD)
        while is_broken("reload-hangs"):
            await asyncio.sleep(0.1)
        if is_broken("reload-refused"):
            raise Refused("Reload config failure: a table has no data node")
        await self._node.config_db.data_sources()
        self._loaded = time.time()
        return Done(1, "Reload config success")

    async def _online(self) -> Done:
        if self._node.settings.is_in_recovery_room():
            raise MysqlError(NOT_IN_THIS_ROOM, "the nodes of this room do not serve")
        if is_broken("online-fails"):
            raise Refused("the service port could not be opened")
        # No source says whether the answer waits for the service port.
        self._going_online = asyncio.ensure_future(self._node.go_online())
        if not is_broken("online-returns-early"):
            await self._going_online
        return Done(1)

    async def _offline(self) -> Done:
        self._node.service.close()
        return Done(1)
