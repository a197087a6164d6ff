"""Reads a list in JSON, and writes some of its items."""
import json
import sys


def main(path):
    with open(path) as file:
        hosts = json.load(file)
    print(json.dumps([host for host in hosts if host["ready"]], sort_keys=True, separators=(",", ":")))


main(sys.argv[1])
