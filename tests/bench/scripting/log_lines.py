"""Counts the requests of an access log by status, and the failed ones by client."""
import re
import sys
from collections import Counter

REQUEST = re.compile(r'(\S+) \S+ \S+ \[[^\]]*\] "[^"]*" (\d+)')


def main(path):
    statuses, clients = Counter(), Counter()
    with open(path) as file:
        for line in file:
            client, status = REQUEST.match(line).groups()
            statuses[status] += 1
            if status == "500":
                clients[client] += 1
    for counts in statuses, clients:
        for key, count in sorted(counts.items()):
            print(key, count)


main(sys.argv[1])
