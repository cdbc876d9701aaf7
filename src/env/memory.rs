//! A file system in memory, for tests and for rendering without a disk. It has no links and no other users.

use std::collections::BTreeMap;
use std::io::{Error, ErrorKind, Result};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::{Entry, Env, Guard};

#[derive(Debug, Clone, PartialEq, Eq)]
enum MemoryFsNode {
    File { bytes: Vec<u8>, executable: bool },
    Directory,
}

/// A file system in memory. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct Memory {
    nodes: Arc<Mutex<BTreeMap<PathBuf, MemoryFsNode>>>,
    locks: Arc<Mutex<Vec<PathBuf>>>,
}

fn io_error<T>(kind: ErrorKind) -> Result<T> {
    Err(Error::from(kind))
}

impl Memory {
    fn lock_nodes(&self) -> MutexGuard<'_, BTreeMap<PathBuf, MemoryFsNode>> {
        self.nodes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// All files, by path, with whether they may be run.
    pub fn files(&self) -> BTreeMap<PathBuf, (Vec<u8>, bool)> {
        let mut files = BTreeMap::new();
        for (path, node) in self.lock_nodes().iter() {
            if let MemoryFsNode::File { bytes, executable } = node {
                files.insert(path.clone(), (bytes.clone(), *executable));
            }
        }
        files
    }

    /// All directories.
    pub fn directories(&self) -> Vec<PathBuf> {
        self.lock_nodes()
            .iter()
            .filter(|(_, node)| **node == MemoryFsNode::Directory)
            .map(|(path, _)| path.clone())
            .collect()
    }

    /// A copy that shares nothing with this one.
    #[must_use]
    pub fn snapshot(&self) -> Self {
        let nodes = self.lock_nodes().clone();
        Self {
            nodes: Arc::new(Mutex::new(nodes)),
            locks: Arc::default(),
        }
    }

    fn check_parent(nodes: &BTreeMap<PathBuf, MemoryFsNode>, path: &Path) -> Result<()> {
        match path.parent() {
            None => Ok(()),
            Some(parent) if parent.as_os_str().is_empty() || parent == Path::new("/") => Ok(()),
            Some(parent) => match nodes.get(parent) {
                Some(MemoryFsNode::Directory) => Ok(()),
                Some(MemoryFsNode::File { .. }) => io_error(ErrorKind::NotADirectory),
                None => io_error(ErrorKind::NotFound),
            },
        }
    }
}

impl Env for Memory {
    fn read(&self, path: &Path) -> Result<Vec<u8>> {
        match self.lock_nodes().get(path) {
            Some(MemoryFsNode::File { bytes, .. }) => Ok(bytes.clone()),
            Some(MemoryFsNode::Directory) => io_error(ErrorKind::IsADirectory),
            None => io_error(ErrorKind::NotFound),
        }
    }

    fn look(&self, path: &Path) -> Result<Option<Entry>> {
        Ok(self.lock_nodes().get(path).map(|node| match node {
            MemoryFsNode::File { executable, .. } => Entry::File {
                executable: *executable,
            },
            MemoryFsNode::Directory => Entry::Directory,
        }))
    }

    fn list(&self, path: &Path) -> Result<Vec<String>> {
        if self.look(path)? != Some(Entry::Directory) {
            return io_error(ErrorKind::NotFound);
        }
        let nodes = self.lock_nodes();
        let inside = nodes.keys().filter(|p| p.parent() == Some(path));
        Ok(inside
            .filter_map(|p| p.file_name())
            .map(|n| n.to_string_lossy().into_owned())
            .collect())
    }

    fn canonical(&self, path: &Path) -> Result<PathBuf> {
        match self.look(path)? {
            Some(_) => Ok(path.to_owned()),
            None => io_error(ErrorKind::NotFound),
        }
    }

    fn create_directory(&self, path: &Path) -> Result<()> {
        let mut nodes = self.lock_nodes();
        Self::check_parent(&nodes, path)?;
        if nodes.contains_key(path) {
            return io_error(ErrorKind::AlreadyExists);
        }
        nodes.insert(path.to_owned(), MemoryFsNode::Directory);
        Ok(())
    }

    fn write(&self, path: &Path, bytes: &[u8], executable: bool) -> Result<()> {
        let mut nodes = self.lock_nodes();
        Self::check_parent(&nodes, path)?;
        if nodes.get(path) == Some(&MemoryFsNode::Directory) {
            return io_error(ErrorKind::IsADirectory);
        }
        nodes.insert(
            path.to_owned(),
            MemoryFsNode::File {
                bytes: bytes.to_owned(),
                executable,
            },
        );
        Ok(())
    }

    fn sync(&self, _: &Path) -> Result<()> {
        Ok(())
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<()> {
        let mut nodes = self.lock_nodes();
        Self::check_parent(&nodes, to)?;
        if nodes.get(to) == Some(&MemoryFsNode::Directory) {
            return io_error(ErrorKind::IsADirectory);
        }
        match nodes.remove(from) {
            Some(node) => {
                nodes.insert(to.to_owned(), node);
                Ok(())
            }
            None => io_error(ErrorKind::NotFound),
        }
    }

    fn remove_file(&self, path: &Path) -> Result<()> {
        let mut nodes = self.lock_nodes();
        match nodes.get(path) {
            Some(MemoryFsNode::File { .. }) => {
                nodes.remove(path);
                Ok(())
            }
            Some(MemoryFsNode::Directory) => io_error(ErrorKind::IsADirectory),
            None => io_error(ErrorKind::NotFound),
        }
    }

    fn remove_directory(&self, path: &Path) -> Result<()> {
        let mut nodes = self.lock_nodes();
        if nodes.keys().any(|p| p.parent() == Some(path)) {
            return io_error(ErrorKind::DirectoryNotEmpty);
        }
        match nodes.get(path) {
            Some(MemoryFsNode::Directory) => {
                nodes.remove(path);
                Ok(())
            }
            Some(MemoryFsNode::File { .. }) => io_error(ErrorKind::NotADirectory),
            None => io_error(ErrorKind::NotFound),
        }
    }

    fn lock(&self, path: &Path) -> Result<Option<Guard>> {
        let mut locks = self.locks.lock().unwrap_or_else(PoisonError::into_inner);
        if locks.iter().any(|held| held == path) {
            return Ok(None);
        }
        locks.push(path.to_owned());
        Ok(Some(Box::new(MemoryLockGuard {
            locks: Arc::clone(&self.locks),
            path: path.to_owned(),
        })))
    }
}

struct MemoryLockGuard {
    locks: Arc<Mutex<Vec<PathBuf>>>,
    path: PathBuf,
}

impl Drop for MemoryLockGuard {
    fn drop(&mut self) {
        self.locks
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .retain(|held| held != &self.path);
    }
}
