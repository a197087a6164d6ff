"""A FUSE file system with slow syncs: file_system.py FOLDER MOUNT_POINT MILLISECONDS

It keeps its files in FOLDER. Like a disk it does one flush at a time, for all syncs that came before the flush began.
"""
import os
import sys
import threading
import time

import fusepy

FIELDS = ("st_atime", "st_ctime", "st_gid", "st_mode", "st_mtime", "st_nlink", "st_size", "st_uid")


class SlowDisk(fusepy.Operations):
    use_ns = True
    # None: the kernel answers these by itself.
    access = flush = getxattr = None

    def __init__(self, folder, seconds):
        self.folder, self.seconds = folder, seconds
        self.disk = threading.Lock()
        self.flushes = 0

    def __call__(self, operation, path, *arguments):
        return super().__call__(operation, self.folder + path, *arguments)

    def fsync(self, path, only_data, handle):
        before = self.flushes
        with self.disk:
            if self.flushes == before:
                self.flushes += 1
                time.sleep(self.seconds)

    def getattr(self, path, handle=None):
        status = os.lstat(path)
        return {name: getattr(status, name + "_ns", getattr(status, name)) for name in FIELDS}

    def create(self, path, mode):
        return os.open(path, os.O_RDWR | os.O_CREAT, mode)

    def open(self, path, flags):
        return os.open(path, os.O_RDWR)

    def read(self, path, size, offset, handle):
        return os.pread(handle, size, offset)

    def write(self, path, data, offset, handle):
        return os.pwrite(handle, data, offset)

    def truncate(self, path, size, handle=None):
        os.truncate(path, size)

    def release(self, path, handle):
        os.close(handle)

    def readdir(self, path, handle):
        return [".", ".."] + os.listdir(path)

    def rename(self, path, new):
        os.rename(path, self.folder + new)

    fsyncdir = fsync
    chmod, mkdir, rmdir, unlink = os.chmod, os.mkdir, os.rmdir, os.unlink


fusepy.FUSE(SlowDisk(sys.argv[1], float(sys.argv[3]) / 1000), sys.argv[2], foreground=True, big_writes=True)
