//! The result of one policy test, in a form that also exists in a build without Rego.

/// A test as it is reported.
pub struct Tested {
    /// Its path.
    pub name: String,
    /// Its file.
    pub file: String,
    /// Its line.
    pub line: usize,
    /// Whether it holds; none for one that waits.
    pub passed: Option<bool>,
    /// Why it could not be judged.
    pub why: Option<String>,
    /// What it printed.
    pub prints: Vec<String>,
}
