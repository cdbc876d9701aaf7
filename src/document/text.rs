//! Bytes to text and back: the one place that knows how a file is encoded.
//!
//! Blueprints are UTF-8, but Windows PowerShell (`>`) and Notepad also write UTF-16, and both may put a byte-order mark
//! in front. What the file says by its first bytes is believed; no code page is guessed.

/// The encoding of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Encoding {
    /// UTF-8 without a mark.
    Utf8,
    /// UTF-8 behind a byte-order mark.
    MarkedUtf8,
    /// UTF-16 behind a byte-order mark, the low byte first.
    Utf16Le,
    /// UTF-16 behind a byte-order mark, the high byte first.
    Utf16Be,
}

impl Encoding {
    /// Detects the encoding from the byte-order mark.
    pub const fn of(bytes: &[u8]) -> Self {
        match bytes {
            [0xef, 0xbb, 0xbf, ..] => Self::MarkedUtf8,
            [0xff, 0xfe, ..] => Self::Utf16Le,
            [0xfe, 0xff, ..] => Self::Utf16Be,
            _ => Self::Utf8,
        }
    }

    /// Whether it is UTF-16.
    pub(crate) const fn is_wide(self) -> bool {
        matches!(self, Self::Utf16Le | Self::Utf16Be)
    }

    /// A text as the bytes of a file.
    pub fn encode(self, text: &str) -> Vec<u8> {
        let wide = |bytes: fn(u16) -> [u8; 2]| {
            std::iter::once(0xfeff)
                .chain(text.encode_utf16())
                .flat_map(bytes)
                .collect()
        };
        match self {
            Self::Utf8 => text.as_bytes().to_vec(),
            Self::MarkedUtf8 => format!("\u{feff}{text}").into_bytes(),
            Self::Utf16Le => wide(u16::to_le_bytes),
            Self::Utf16Be => wide(u16::to_be_bytes),
        }
    }
}

/// A text of which some bytes belong to another encoding.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Broken {
    /// The text, with U+FFFD for what cannot be read.
    pub text: String,
    /// The offset of the first replacement in `text`.
    pub at: usize,
}

pub(crate) fn is_gzip(bytes: &[u8]) -> bool {
    bytes.starts_with(&[0x1f, 0x8b])
}

/// The text of a script or a configuration file, which its program reads in any code page. `None` for binary data.
///
/// Bytes that are not Unicode count as Latin-1, so that two different files never give the same text.
pub(crate) fn decode_any(bytes: &[u8]) -> Option<String> {
    let is_binary = |byte: &u8| byte.is_ascii_control() && !byte.is_ascii_whitespace() && *byte != 0x1b;
    let as_latin = || (!bytes.iter().any(is_binary)).then(|| bytes.iter().copied().map(char::from).collect());
    decode(bytes).ok().or_else(as_latin)
}

/// The text of a file, without its byte-order mark.
pub(crate) fn decode(bytes: &[u8]) -> Result<String, Broken> {
    let (text, _, is_broken) = encoding_rs::UTF_8.decode(bytes);
    let text = text.into_owned();
    if !is_broken {
        return Ok(text);
    }
    let at = text.find(char::REPLACEMENT_CHARACTER).unwrap_or_default();
    Err(Broken { text, at })
}

/// A text with line feeds alone, also where a checkout on Windows put a carriage return before each.
pub(crate) fn with_line_feeds(text: String) -> String {
    if text.contains('\r') {
        text.replace("\r\n", "\n")
    } else {
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_encoding_round_trips() {
        let text = "a: ü 🦀\r\nb: 1\n";
        for encoding in [
            Encoding::Utf8,
            Encoding::MarkedUtf8,
            Encoding::Utf16Le,
            Encoding::Utf16Be,
        ] {
            let bytes = encoding.encode(text);
            assert_eq!(Encoding::of(&bytes), encoding);
            assert_eq!(decode(&bytes).as_deref(), Ok(text), "{encoding:?}");
        }
    }

    #[test]
    fn decoding_errors_have_an_offset() {
        let broken = |bytes: &[u8]| decode(bytes).unwrap_err();
        assert_eq!(
            broken(b"a\xfc!"),
            Broken {
                text: "a\u{fffd}!".to_owned(),
                at: 1
            }
        );
        assert_eq!(
            broken(b"\xff\xfea\0b"),
            Broken {
                text: "a\u{fffd}".to_owned(),
                at: 1
            }
        );
        assert_eq!(
            broken(b"\xfe\xff\0a\xd8\x00\0b"),
            Broken {
                text: "a\u{fffd}b".to_owned(),
                at: 1
            }
        );
    }
}
