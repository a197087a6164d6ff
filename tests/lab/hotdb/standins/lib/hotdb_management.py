"""The management platform (hotdb-management-VERSION.jar): its page, its port for backup programs, its own database."""

from __future__ import annotations

import asyncio
import html
import logging
import re

import component
from component import Refused, is_broken, parts_of
from mysql_client import Login, ask
from mysql_wire import MysqlError

# Each outlasts a poll interval of a procedure, which is a second. So does each statement of a migration.
SECONDS_OF_A_START, SECONDS_OF_A_MIGRATION = 2.0, 3.0
# From 2.5.3 on the platform changes its database itself. None of these statements can run twice.
MIGRATIONS = {
    "2.5.3": (
        "CREATE TABLE cloud_alarm (id BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY, text VARCHAR(200) NOT NULL)",
        "ALTER TABLE cloud_node ADD COLUMN version VARCHAR(20)",
    ),
    "2.5.4": (
        "ALTER TABLE cloud_alarm ADD COLUMN level INT NOT NULL DEFAULT 0",
        "CREATE TABLE cloud_report (id BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY, name VARCHAR(64) NOT NULL)",
    ),
    "2.5.6": (
        "CREATE TABLE cloud_audit (id BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY, statement VARCHAR(1000) NOT NULL)",
        "ALTER TABLE cloud_backup_task ADD COLUMN size BIGINT",
    ),
}


class Platform:
    """The platform with what conf/application.properties says."""

    def __init__(self) -> None:
        self._release = component.release()
        self._values = component.read_properties(component.home() / "conf" / "application.properties")
        url = self._values["spring.datasource.url"]
        found = re.match(r"jdbc:mysql://([^:/]+):(\d+)/(\w+)", url)
        if not found:
            raise Refused(f"spring.datasource.url={url} is not jdbc:mysql://HOST:PORT/DATABASE")
        user, password = (self._values[f"spring.datasource.{name}"] for name in ("username", "password"))
        self._login = Login(found[1], int(found[2]), user, password)
        self._schema = found[3]
        self._backup_programs: list[str] = []

    async def start(self) -> None:
        component.require_java()
        await component.work_for(SECONDS_OF_A_START)
        await self._require_schema()
        for name, serve in (("server.backup.port", self._keep_backup_program), ("server.port", self._answer_http)):
            await asyncio.start_server(serve, "0.0.0.0", int(self._values[name]))
            logging.info("%s=%s is open", name, self._values[name])
        logging.info("started")

    async def _run(self, statement: str) -> list[dict[str, str | None]]:
        try:
            return await ask(self._login, f"USE {self._schema}", statement)
        except MysqlError as error:
            raise Refused(f"database {self._schema}: {error}; the statement was: {statement}") from error

    async def _require_schema(self) -> None:
        rows = await self._run("SELECT version FROM cloud_schema_version")
        found = max((row["version"] or "0" for row in rows), key=parts_of, default="0")
        if parts_of(found) >= parts_of(self._release.version):
            return
        if not self._release.at_least("2.5.3"):
            raise Refused(f"the schema of {self._schema} has version {found}, needed is {self._release.version}")
        for version, statements in MIGRATIONS.items():
            if parts_of(found) < parts_of(version) <= parts_of(self._release.version):
                await self._migrate(version, statements)

    async def _migrate(self, version: str, statements: tuple[str, ...]) -> None:
        logging.info("database %s: changes for version %s", self._schema, version)
        for statement in statements:
            await self._run(statement)
            logging.info("done: %s", statement)
            if is_broken("migration-fails"):
                raise Refused(f"database {self._schema}: the connection was lost between two changes")
            await component.work_for(SECONDS_OF_A_MIGRATION / len(statements))
        await self._run(f"INSERT INTO cloud_schema_version VALUES ('{version}')")

    async def _keep_backup_program(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        host = writer.get_extra_info("peername")[0]
        self._backup_programs.append(host)
        logging.info("backup program %s is connected", host)
        try:
            await reader.read()
        except ConnectionError:
            pass
        finally:
            self._backup_programs.remove(host)
            writer.close()

    async def _answer_http(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            await reader.readuntil(b"\r\n\r\n")
            title = f"HotDB Management V{self._release.version}"
            programs = "".join(f"<li>{html.escape(host)}</li>" for host in sorted(self._backup_programs))
            body = f"<html><head><title>{title}</title></head><body><ul>{programs}</ul></body></html>\n"
            head = f"HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nContent-Length: {len(body)}\r\nConnection: close"
            writer.write(f"{head}\r\n\r\n{body}".encode())
            await writer.drain()
        except (asyncio.IncompleteReadError, ConnectionError):
            return
        finally:
            writer.close()


async def start() -> None:
    await Platform().start()


if __name__ == "__main__":
    component.run("hotdb-management.log", start)
