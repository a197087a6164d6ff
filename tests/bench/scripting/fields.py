"""Adds up the memory of each user in a list of processes."""
import sys
from collections import defaultdict


def main(path):
    memory = defaultdict(int)
    with open(path) as file:
        for line in file:
            fields = line.strip().split()
            memory[fields[0]] += int(fields[3])
    for user, total in sorted(memory.items()):
        print(user, total)


main(sys.argv[1])
