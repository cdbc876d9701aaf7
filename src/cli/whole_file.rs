//! Replaces files so that a full disk leaves the old ones whole.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;

use super::Failure;
use crate::document::text::{self, Encoding};

/// Keeps the mode of the old file, and follows links.
pub(super) fn write_whole(path: &Path, content: impl AsRef<[u8]>) -> Result<(), Failure> {
    let written = StagedFile::new(path, content.as_ref()).and_then(StagedFile::put_in_place);
    written.map_err(|error| Failure::from_io("write", path, &error))
}

/// Writes files in their order, and creates their directories. After an error, all files are as they were.
pub(super) fn write_all_or_none(files: &[(&Path, Vec<u8>)]) -> Result<(), Failure> {
    // Both versions of each file are on the disk before the first one changes, so a rollback needs no space.
    let mut staged = Vec::new();
    for (path, content) in files {
        let failed = |error: io::Error| Failure::from_io("write", path, &error);
        let former = path.is_file().then(|| fs::read(path)).transpose().map_err(failed)?;
        let rollback = former.map(|former| StagedFile::new(path, &former)).transpose();
        staged.push((
            *path,
            StagedFile::new(path, content).map_err(failed)?,
            rollback.map_err(failed)?,
        ));
    }

    let mut begun = Vec::new();
    for (path, file, rollback) in staged {
        begun.push((path, rollback));
        let directory = path.parent().map_or(Ok(()), fs::create_dir_all);
        if let Err(error) = directory.and_then(|()| file.put_in_place()) {
            return Err(roll_back(begun, Failure::from_io("write", path, &error)));
        }
    }
    Ok(())
}

/// Restores the files that were written, and adds to the failure any file that stays changed.
fn roll_back(begun: Vec<(&Path, Option<StagedFile>)>, mut failure: Failure) -> Failure {
    for (path, rollback) in begun.into_iter().rev() {
        let restored = match rollback {
            Some(former) if fs::read(path).is_ok_and(|content| content == former.content) => Ok(()),
            Some(former) => former.put_in_place(),
            None if path.exists() => fs::remove_file(path),
            None => Ok(()),
        };
        if let Err(error) = restored {
            failure.message += &format!("; {} could not be restored either: {error}", path.display());
        }
    }
    failure
}

/// The bytes of a text in the encoding of an existing file. A file whose lines end in carriage returns alone was read
/// with line feeds, and gets its own line ends back.
pub(super) fn encode_like_file(path: &Path, text: &str) -> Result<Vec<u8>, Failure> {
    let bytes = fs::read(path).map_err(|error| Failure::from_io("read", path, &error))?;
    let encoding = Encoding::of(&bytes);
    let has_returns = text::decode(&bytes).is_ok_and(|old| old.contains('\r') && !old.contains('\n'));
    Ok(if has_returns {
        encoding.encode(&text.replace('\n', "\r"))
    } else {
        encoding.encode(text)
    })
}

/// New content that is ready to take the place of a file.
struct StagedFile {
    path: PathBuf,
    content: Vec<u8>,
    /// The content in a file beside `path`. Without one, `path` is written directly.
    sibling: Option<NamedTempFile>,
}

impl StagedFile {
    fn new(path: &Path, content: &[u8]) -> io::Result<Self> {
        // A new file has nothing to lose, and `/dev/stdout` must stay what it is.
        if !path.is_file() || path.starts_with("/dev/fd") || path.parent() == Some(Path::new("/dev")) {
            return Ok(Self {
                path: path.to_owned(),
                content: content.to_vec(),
                sibling: None,
            });
        }
        let path = fs::canonicalize(path)?;
        Ok(Self {
            sibling: write_sibling(&path, content)?,
            content: content.to_vec(),
            path,
        })
    }

    fn put_in_place(self) -> io::Result<()> {
        let Some(sibling) = self.sibling else {
            return fs::write(self.path, self.content);
        };
        match sibling.persist(&self.path) {
            Err(failed) if failed.error.kind() == ErrorKind::ResourceBusy => fs::write(self.path, self.content),
            renamed => renamed.map(drop).map_err(|failed| failed.error),
        }
    }
}

fn write_sibling(path: &Path, content: &[u8]) -> io::Result<Option<NamedTempFile>> {
    let mut sibling = match tempfile::Builder::new()
        .prefix(".hagen-new")
        .tempfile_in(path.parent().unwrap_or(path))
    {
        // Only the file itself may be writable, as when a container mounts it.
        Err(error)
            if matches!(
                error.kind(),
                ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem
            ) =>
        {
            return Ok(None);
        }
        created => created?,
    };
    let file: &mut File = sibling.as_file_mut();
    file.set_permissions(fs::metadata(path)?.permissions())?;
    file.write_all(content)?;
    file.sync_all()?;
    Ok(Some(sibling))
}
