"""Prints a line of a report for each record."""
import sys


def main(path):
    with open(path) as file:
        count = int(file.read())
    for i in range(1, count + 1):
        print(f"node{i}.example.org: state=up, {i * 7} requests")


main(sys.argv[1])
