"""Creates files and folders. Somebody else may have put a link at a name, so no function here follows one."""

import os
import stat
import sys
import uuid
from pathlib import Path

from ._program import Error, printable


def make_private_folder(folder: Path) -> None:
    """Creates a folder that only the user can read, unless it exists. Scenarios and runs can contain measured logs."""
    if folder.is_symlink() or folder.is_file():
        raise Error(f"hbsim needs the name {printable(folder)} for a folder, but it is a link or a file; move it away")
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)


def is_plain_file(file: Path) -> bool:
    return not file.is_symlink() and file.is_file()


def write_whole(file: Path, content: bytes, *, private: bool = False) -> None:
    """The file only gets its name when it is complete. It keeps the permissions of the file that it replaces."""
    earlier = file.lstat() if is_plain_file(file) else None
    mode = 0o600 if private or earlier else 0o666
    partial = file.with_name(f".hbsim-{uuid.uuid4().hex}.partial")
    try:
        with open(partial, "xb", opener=lambda name, flags: os.open(name, flags, mode)) as stream:
            if earlier:
                copy_permissions(earlier, stream.fileno())
            stream.write(content)
            stream.flush()
            os.fsync(stream.fileno())
        partial.replace(file)
    except OSError as error:
        # The temporary name would mean nothing to the user.
        raise OSError(error.errno, error.strerror, str(file)) from None
    finally:
        partial.unlink(missing_ok=True)


def copy_permissions(earlier: os.stat_result, descriptor: int) -> None:
    # On Windows, a file gets its permissions from its folder.
    if sys.platform == "win32":
        return
    mode = earlier.st_mode & 0o777
    try:
        os.fchown(descriptor, -1, earlier.st_gid)
    except OSError:
        # The rights of one group must not pass to another.
        mode &= ~stat.S_IRWXG
    os.fchmod(descriptor, mode)
