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

/// Creates a folder that will replace `model`. If that exists, the folder stays private until it is
/// complete. Others who may write to `model` could otherwise put links into it.
#[cfg(unix)]
pub(super) fn create_folder(path: &Path, model: &Path) -> io::Result<()> {
    use std::fs::{DirBuilder, Permissions, set_permissions};
    use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt, lchown};
    const ONLY_OWNER: u32 = 0o700;
    const FILES_INHERIT_GROUP: u32 = 0o2000;

    let Ok(model) = model.metadata() else { return std::fs::create_dir(path) };
    DirBuilder::new().mode(ONLY_OWNER).create(path)?;
    if model.mode() & FILES_INHERIT_GROUP != 0 && lchown(path, None, Some(model.gid())).is_ok() {
        let _ = set_permissions(path, Permissions::from_mode(ONLY_OWNER | FILES_INHERIT_GROUP));
    }
    Ok(())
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
pub(super) fn create_folder(path: &Path, _model: &Path) -> io::Result<()> {
    std::fs::create_dir(path)
}

#[cfg(not(unix))]
pub(super) fn copy_permissions(_model: &Path, _new: &Path) {}
