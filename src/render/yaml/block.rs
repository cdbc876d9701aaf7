//! A serde serializer that writes block YAML: no tree is built between a value and its text.

use std::fmt::{self, Display, Write};

use serde::ser::{self, Impossible, Serialize, Serializer};

use super::{push_blanks, push_literal};
use crate::render::quote::push_yaml;

/// A value that this serializer cannot represent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Error(String);

impl Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Error {}

impl ser::Error for Error {
    fn custom<T: Display>(message: T) -> Self {
        Self(message.to_string())
    }
}

fn unsupported<T>(what: &str) -> Result<T, Error> {
    Err(Error(format!("{what} cannot be written as YAML")))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum YamlPosition {
    /// After the template's own text.
    Top,
    /// After a key.
    Entry,
    /// After a list item's dash, where a map starts on the same line.
    Item,
    /// Only scalars are allowed, and they are written as strings.
    Key,
}

/// A value about to be written.
pub(crate) struct BlockSerializer<'o> {
    out: &'o mut String,
    /// The indentation of maps and lists at this level.
    indent: usize,
    position: YamlPosition,
}

impl<'o> BlockSerializer<'o> {
    pub(crate) const fn top_level(out: &'o mut String, indent: usize) -> Self {
        Self {
            out,
            indent,
            position: YamlPosition::Top,
        }
    }

    fn write_scalar(self, value: impl Display) -> Result<(), Error> {
        if self.position == YamlPosition::Key {
            push_yaml(&value.to_string(), self.out);
            return Ok(());
        }
        write!(self.out, " {value}").map_err(|error| Error(error.to_string()))
    }

    fn begin_map(self) -> Result<BlockMapSerializer<'o>, Error> {
        match self.position {
            YamlPosition::Key => unsupported("a map as a key"),
            place => Ok(BlockMapSerializer {
                out: self.out,
                indent: self.indent,
                inline: place == YamlPosition::Item,
                empty: true,
            }),
        }
    }

    fn begin_variant(self, variant: &str) -> Result<BlockMapSerializer<'o>, Error> {
        let mut entries = self.begin_map()?;
        ser::SerializeMap::serialize_key(&mut entries, variant)?;
        Ok(entries)
    }
}

impl<'o> Serializer for BlockSerializer<'o> {
    type Ok = ();
    type Error = Error;
    type SerializeSeq = BlockSeqSerializer<'o>;
    type SerializeTuple = BlockSeqSerializer<'o>;
    type SerializeTupleStruct = BlockSeqSerializer<'o>;
    type SerializeTupleVariant = Impossible<(), Error>;
    type SerializeMap = BlockMapSerializer<'o>;
    type SerializeStruct = BlockMapSerializer<'o>;
    type SerializeStructVariant = Impossible<(), Error>;

    fn serialize_bool(self, value: bool) -> Result<(), Error> {
        self.write_scalar(value)
    }

    fn serialize_i8(self, value: i8) -> Result<(), Error> {
        self.write_scalar(value)
    }

    fn serialize_i16(self, value: i16) -> Result<(), Error> {
        self.write_scalar(value)
    }

    fn serialize_i32(self, value: i32) -> Result<(), Error> {
        self.write_scalar(value)
    }

    fn serialize_i64(self, value: i64) -> Result<(), Error> {
        self.write_scalar(value)
    }

    fn serialize_u8(self, value: u8) -> Result<(), Error> {
        self.write_scalar(value)
    }

    fn serialize_u16(self, value: u16) -> Result<(), Error> {
        self.write_scalar(value)
    }

    fn serialize_u32(self, value: u32) -> Result<(), Error> {
        self.write_scalar(value)
    }

    fn serialize_u64(self, value: u64) -> Result<(), Error> {
        self.write_scalar(value)
    }

    fn serialize_i128(self, value: i128) -> Result<(), Error> {
        i64::try_from(value).map_or_else(
            |_| unsupported("a number of more than 64 bits"),
            |value| self.write_scalar(value),
        )
    }

    fn serialize_u128(self, value: u128) -> Result<(), Error> {
        u64::try_from(value).map_or_else(
            |_| unsupported("a number of more than 64 bits"),
            |value| self.write_scalar(value),
        )
    }

    fn serialize_f32(self, value: f32) -> Result<(), Error> {
        self.serialize_f64(f64::from(value))
    }

    fn serialize_f64(self, value: f64) -> Result<(), Error> {
        // In the form of JSON: the shortest that reads back as the same number.
        self.write_scalar(serde_json::Value::from(value))
    }

    fn serialize_char(self, value: char) -> Result<(), Error> {
        self.serialize_str(value.encode_utf8(&mut [0; 4]))
    }

    fn serialize_str(self, value: &str) -> Result<(), Error> {
        if self.position != YamlPosition::Key {
            self.out.push(' ');
        }
        match self.position {
            YamlPosition::Top | YamlPosition::Key => push_yaml(value, self.out),
            YamlPosition::Entry | YamlPosition::Item => push_literal(self.out, value, self.indent),
        }
        Ok(())
    }

    fn serialize_bytes(self, _: &[u8]) -> Result<(), Error> {
        unsupported("a byte string")
    }

    fn serialize_none(self) -> Result<(), Error> {
        self.write_scalar("null")
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<(), Error> {
        value.serialize(self)
    }

    fn serialize_unit(self) -> Result<(), Error> {
        self.write_scalar("null")
    }

    fn serialize_unit_struct(self, _: &'static str) -> Result<(), Error> {
        self.write_scalar("null")
    }

    fn serialize_unit_variant(self, _: &'static str, _: u32, variant: &'static str) -> Result<(), Error> {
        self.serialize_str(variant)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &'static str, value: &T) -> Result<(), Error> {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        value: &T,
    ) -> Result<(), Error> {
        let mut entries = self.begin_variant(variant)?;
        ser::SerializeMap::serialize_value(&mut entries, value)
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<BlockSeqSerializer<'o>, Error> {
        match self.position {
            YamlPosition::Key => unsupported("a list as a key"),
            _ => Ok(BlockSeqSerializer {
                out: self.out,
                indent: self.indent,
                empty: true,
            }),
        }
    }

    fn serialize_tuple(self, length: usize) -> Result<BlockSeqSerializer<'o>, Error> {
        self.serialize_seq(Some(length))
    }

    fn serialize_tuple_struct(self, _: &'static str, length: usize) -> Result<BlockSeqSerializer<'o>, Error> {
        self.serialize_seq(Some(length))
    }

    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        _: &'static str,
        _: usize,
    ) -> Result<Self::SerializeTupleVariant, Error> {
        unsupported("a variant with several values")
    }

    fn serialize_map(self, _: Option<usize>) -> Result<BlockMapSerializer<'o>, Error> {
        self.begin_map()
    }

    fn serialize_struct(self, _: &'static str, _: usize) -> Result<BlockMapSerializer<'o>, Error> {
        self.begin_map()
    }

    fn serialize_struct_variant(
        self,
        _: &'static str,
        _: u32,
        _: &'static str,
        _: usize,
    ) -> Result<Self::SerializeStructVariant, Error> {
        unsupported("a variant with several values")
    }
}

/// A list whose items are being written.
pub(crate) struct BlockSeqSerializer<'o> {
    out: &'o mut String,
    indent: usize,
    empty: bool,
}

impl BlockSeqSerializer<'_> {
    fn write_item<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        self.empty = false;
        self.out.push('\n');
        push_blanks(self.out, self.indent);
        self.out.push('-');
        value.serialize(BlockSerializer {
            out: self.out,
            indent: self.indent + 2,
            position: YamlPosition::Item,
        })
    }

    fn close(self) {
        if self.empty {
            self.out.push_str(" []");
        }
    }
}

impl ser::SerializeSeq for BlockSeqSerializer<'_> {
    type Ok = ();
    type Error = Error;

    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        self.write_item(value)
    }

    fn end(self) -> Result<(), Error> {
        self.close();
        Ok(())
    }
}

impl ser::SerializeTuple for BlockSeqSerializer<'_> {
    type Ok = ();
    type Error = Error;

    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        self.write_item(value)
    }

    fn end(self) -> Result<(), Error> {
        self.close();
        Ok(())
    }
}

impl ser::SerializeTupleStruct for BlockSeqSerializer<'_> {
    type Ok = ();
    type Error = Error;

    fn serialize_field<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        self.write_item(value)
    }

    fn end(self) -> Result<(), Error> {
        self.close();
        Ok(())
    }
}

/// A map whose entries are being written.
pub(crate) struct BlockMapSerializer<'o> {
    out: &'o mut String,
    indent: usize,
    /// Whether the first entry follows a dash.
    inline: bool,
    empty: bool,
}

impl BlockMapSerializer<'_> {
    fn close(self) {
        if self.empty {
            self.out.push_str(" {}");
        }
    }
}

impl ser::SerializeMap for BlockMapSerializer<'_> {
    type Ok = ();
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Error> {
        if self.empty && self.inline {
            self.out.push(' ');
        } else {
            self.out.push('\n');
            push_blanks(self.out, self.indent);
        }
        self.empty = false;
        key.serialize(BlockSerializer {
            out: self.out,
            indent: 0,
            position: YamlPosition::Key,
        })?;
        self.out.push(':');
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        value.serialize(BlockSerializer {
            out: self.out,
            indent: self.indent + 2,
            position: YamlPosition::Entry,
        })
    }

    fn end(self) -> Result<(), Error> {
        self.close();
        Ok(())
    }
}

impl ser::SerializeStruct for BlockMapSerializer<'_> {
    type Ok = ();
    type Error = Error;

    fn serialize_field<T: Serialize + ?Sized>(&mut self, key: &'static str, value: &T) -> Result<(), Error> {
        ser::SerializeMap::serialize_entry(self, key, value)
    }

    fn end(self) -> Result<(), Error> {
        self.close();
        Ok(())
    }
}
