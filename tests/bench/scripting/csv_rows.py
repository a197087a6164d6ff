"""Reads CSV, and writes some of its rows and columns."""
import csv
import sys


def main(path):
    writer = csv.DictWriter(sys.stdout, ["host", "address", "free", "note"], extrasaction="ignore", lineterminator="\n")
    writer.writeheader()
    with open(path, newline="") as file:
        writer.writerows(row for row in csv.DictReader(file) if row["state"] == "up")


main(sys.argv[1])
