"""Sorts records by size and name, and a list of names."""
import sys


def main(path):
    with open(path) as file:
        count = int(file.read())
    files, names, seed = [], [], 1
    for _ in range(count):
        seed = seed * 16807 % 2147483647
        names.append(f"file{seed}")
        files.append({"name": names[-1], "size": seed % 100000})
    files.sort(key=lambda file: (-file["size"], file["name"]))
    names.sort()
    for i in range(0, count, count // 20):
        print(files[i]["name"], names[i])


main(sys.argv[1])
