//! Replaces a file so that a full disk leaves the old one whole.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::path::Path;

use super::Failure;

/// Keeps the mode of the old file, and follows links.
pub(super) fn write_whole(path: &Path, content: impl AsRef<[u8]>) -> Result<(), Failure> {
    replace(path, content.as_ref()).map_err(|error| Failure::from_io("write", path, &error))
}

fn replace(path: &Path, content: &[u8]) -> io::Result<()> {
    // A new file has nothing to lose, and `/dev/stdout` must stay what it is.
    if !path.is_file() || path.starts_with("/dev/fd") || path.parent() == Some(Path::new("/dev")) {
        return fs::write(path, content);
    }
    let path = fs::canonicalize(path)?;
    let mut sibling = match tempfile::Builder::new()
        .prefix(".hagen-new")
        .tempfile_in(path.parent().unwrap_or(&path))
    {
        // Only the file itself may be writable, as when a container mounts it.
        Err(error)
            if matches!(
                error.kind(),
                ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem
            ) =>
        {
            return fs::write(path, content);
        }
        created => created?,
    };
    let file: &mut File = sibling.as_file_mut();
    file.set_permissions(fs::metadata(&path)?.permissions())?;
    file.write_all(content)?;
    file.sync_all()?;
    match sibling.persist(&path) {
        Err(failed) if failed.error.kind() == ErrorKind::ResourceBusy => fs::write(path, content),
        renamed => renamed.map(drop).map_err(|failed| failed.error),
    }
}
