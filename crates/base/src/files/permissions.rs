//! Keeps private results private when they are replaced. On Windows, a new file has the permissions
//! of the folder around it.

use std::fs::{File, OpenOptions};
use std::io;
use std::path::Path;

/// Creates a new file. If it `is_private`, nobody else can open it before it gets its permissions.
#[cfg(unix)]
pub(super) fn create_file(path: &Path, is_private: bool) -> io::Result<File> {
    use std::os::unix::fs::OpenOptionsExt;
    const ONLY_OWNER: u32 = 0o600;

    let mut options = OpenOptions::new();
    if is_private {
        options.mode(ONLY_OWNER);
    }
    options.write(true).create_new(true).open(path)
}

/// Gives a new file or folder the owner, the group and the mode of `model`, if that exists. Errors
/// are ignored, because only root can change an owner, and some file systems have no modes.
#[cfg(unix)]
pub(super) fn copy_permissions(model: &Path, new: &Path) {
    use std::fs::{Permissions, set_permissions};
    use std::os::unix::fs::{MetadataExt, PermissionsExt, lchown};
    const READ_AND_WRITE: u32 = 0o666;
    const GROUP: u32 = 0o070;

    let Ok(model) = model.metadata() else { return };
    let mut mode = if new.is_dir() { model.mode() } else { model.mode() & READ_AND_WRITE };
    // The rights of one group must not pass to another.
    if lchown(new, None, Some(model.gid())).is_err() {
        mode &= !GROUP;
    }
    let _ = set_permissions(new, Permissions::from_mode(mode));
    let _ = lchown(new, Some(model.uid()), None);
}

#[cfg(not(unix))]
pub(super) fn create_file(path: &Path, _is_private: bool) -> io::Result<File> {
    OpenOptions::new().write(true).create_new(true).open(path)
}

#[cfg(not(unix))]
pub(super) fn copy_permissions(_model: &Path, _new: &Path) {}
