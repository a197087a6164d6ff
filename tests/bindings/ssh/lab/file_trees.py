"""make ROOT: creates the folders that the JSON on stdin describes. show ROOT: prints their state as JSON."""
import json
import os
import struct
import sys

NO_ID = -1


def acl(user, permissions):
    """user::rw- user:USER:PERMISSIONS group::--- mask::PERMISSIONS other::---, in the kernel's format."""
    entries = [(1, 6, NO_ID), (2, permissions, user), (4, 0, NO_ID), (16, permissions, NO_ID), (32, 0, NO_ID)]
    return struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)


def make(folder, case):
    os.makedirs(folder)
    os.chown(folder, case["folder_uid"], case["folder_uid"])
    path = os.path.join(folder, case["name"])
    real = os.path.join(folder, "real") if case.get("link") else path
    if case.get("link"):
        os.symlink("real", os.path.join(folder, "step"))
        os.symlink("step", path)
    if case["exists"]:
        with open(real, "w") as file:
            file.write("limit = 1\n")
        os.chown(real, case["uid"], case["gid"])
        os.chmod(real, int(case["mode"], 8))
        if case.get("acl"):
            os.setxattr(real, "system.posix_acl_access", acl(7003, case["acl"]))
        for name in case.get("attributes") or []:
            # cap_net_bind_service=ep
            capability = struct.pack("<5I", 0x02000001, 1 << 10, 0, 0, 0)
            os.setxattr(real, name, capability if name == "security.capability" else b"a\0\xff" + name.encode())
        if case.get("hard_link"):
            os.link(real, os.path.join(folder, "other"))
    if case.get("default_acl"):
        os.setxattr(folder, "system.posix_acl_default", acl(7001, 6))


def show(path):
    if os.path.islink(path):
        return {"link": os.readlink(path)}
    status = os.stat(path)
    with open(path, "rb") as file:
        content = file.read().decode()
    attributes = " ".join(name + "=" + os.getxattr(path, name).hex() for name in sorted(os.listxattr(path)))
    return {"mode": "%04o" % (status.st_mode & 0o7777), "uid": status.st_uid, "gid": status.st_gid,
            "content": content, "attributes": attributes}


verb, root = sys.argv[1:]
if verb == "make":
    for number, one in enumerate(json.load(sys.stdin), 1):
        make(os.path.join(root, str(number)), one)
folders = [os.path.join(root, name) for name in sorted(os.listdir(root), key=int)]
json.dump([{name: show(os.path.join(folder, name)) for name in os.listdir(folder)} for folder in folders], sys.stdout)
