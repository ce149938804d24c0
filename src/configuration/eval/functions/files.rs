//! Functions on files and paths.

use std::sync::Arc;

use sha2::{Digest, Sha512};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use md5::Md5;
use sha1::Sha1;

use provender_foundation::hash::Sha256Hasher;

use crate::eval::error::EvalError;
use crate::eval::functions::arguments::{Arguments, Function};
use crate::eval::functions::encodings::{decode_utf8, hex};

pub(super) const FUNCTIONS: &[Function] = &[
    ("abspath", 1..=1, |args| Ok(args.files.absolute(&args.string(0)?)?.into())),
    ("basename", 1..=1, |args| Ok(base_name(&args.string(0)?).into())),
    ("dirname", 1..=1, |args| Ok(dir_name(&args.string(0)?).into())),
    ("file", 1..=1, |args| decode_utf8(read_file(args)?)),
    ("filebase64", 1..=1, |args| Ok(STANDARD.encode(read_file(args)?).into())),
    ("filebase64sha256", 1..=1, |args| {
        Ok(STANDARD.encode(Sha256Hasher::digest(read_file(args)?)).into())
    }),
    ("filebase64sha512", 1..=1, |args| {
        Ok(STANDARD.encode(Sha512::digest(read_file(args)?)).into())
    }),
    ("fileexists", 1..=1, |args| Ok(args.files.exists(&path(args)?)?.into())),
    ("filemd5", 1..=1, |args| Ok(hex(&Md5::digest(read_file(args)?)).into())),
    ("filesha1", 1..=1, |args| Ok(hex(&Sha1::digest(read_file(args)?)).into())),
    ("filesha256", 1..=1, |args| Ok(hex(&Sha256Hasher::digest(read_file(args)?)).into())),
    ("filesha512", 1..=1, |args| Ok(hex(&Sha512::digest(read_file(args)?)).into())),
];

fn path(arguments: &Arguments<'_>) -> Result<Arc<str>, EvalError> {
    let path = arguments.string(0)?;
    arguments.limit.charge_path(&path)?;
    Ok(path)
}

fn read_file(arguments: &Arguments<'_>) -> Result<Vec<u8>, EvalError> {
    let content = arguments.files.read(&path(arguments)?)?;
    arguments.limit.charge(content.len())?;
    Ok(content)
}

/// The last component of a path.
fn base_name(path: &str) -> &str {
    if path.is_empty() {
        return ".";
    }

    let path = path.trim_end_matches('/');
    match path.rsplit('/').next() {
        Some("") | None => "/",
        Some(name) => name,
    }
}

/// A path without its last component.
fn dir_name(path: &str) -> String {
    let end = path.rfind('/').map_or(0, |index| index + 1);
    provender_foundation::address::clean_path(&path[..end])
}
