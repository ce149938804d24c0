//! The built-in functions whose results depend only on their arguments and on files in the
//! repository. Each file has a table `FUNCTIONS` for one group, and `table::call` searches them
//! all.
//!
//! A call of any other function, such as `timestamp`, makes the value unknown. Results are never
//! guessed.

mod arguments;
mod collections;
mod conversions;
mod encodings;
mod files;
mod format;
mod numbers;
mod partial;
mod regexes;
mod sets;
mod strings;
mod table;
mod yaml;

pub(crate) use encodings::{decode_json, encode_json, hex};
pub(crate) use partial::merge;
pub(crate) use table::call;
