"""The shop. Each request logs in to the database, writes and reads. gunicorn logs an exception and answers 500."""
import os

import pymysql


def application(request, respond):
    with pymysql.connect(host=os.environ["DB_HOST"], user=os.environ["DB_USER"], password=os.environ["DB_PASSWORD"],
                         database="shop", connect_timeout=5, autocommit=True) as connection:
        cursor = connection.cursor()
        cursor.execute("INSERT INTO visits (path) VALUES (%s)", request["PATH_INFO"][:200])
        cursor.execute("SELECT name FROM products")
        page = "".join(f"{name}\n" for name, in cursor)
    respond("200 OK", [("Content-Type", "text/plain")])
    return [page.encode()]
