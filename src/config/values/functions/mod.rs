//! The functions of the tools whose results only depend on their arguments and on files in the
//! repository.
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
mod patterns;
mod sets;
mod table;
mod texts;
mod yaml;

pub(super) use encodings::decode_json;
pub(super) use table::call;
