"""A registry for tests: registry_server.py ADDRESS PORT FOLDER. Its catalogue has pages of one name."""
import http.server
import json
import pathlib
import sys
import urllib.parse

REPOSITORIES = pathlib.Path(sys.argv[3]) / "docker/registry/v2/repositories"


def names():
    return sorted(str(path.parent.relative_to(REPOSITORIES)) for path in REPOSITORIES.rglob("_manifests"))


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_HEAD(self):
        name, _, tag = self.path.removeprefix("/v2/").partition("/manifests/")
        there = (REPOSITORIES / name / "_manifests/tags" / tag / "current/link").exists()
        self.send_response(200 if there else 404)
        self.end_headers()

    def do_GET(self):
        last = urllib.parse.parse_qs(urllib.parse.urlparse(self.path).query).get("last", [""])[0]
        left = [name for name in names() if name > last]
        body = json.dumps({"repositories": left[:1]}).encode()
        self.send_response(200)
        if len(left) > 1:
            self.send_header("Link", f'</v2/_catalog?last={left[0]}&n=1>; rel="next"')
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


print("ready", flush=True)
http.server.ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
