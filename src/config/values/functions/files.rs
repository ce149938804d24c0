//! Functions on files and paths.

use std::sync::Arc;

use sha2::{Digest, Sha256, Sha512};

use super::arguments::Arguments;
use super::encodings::{hex, text_of};
use super::table::Function;
use crate::config::values::problem::ValueProblem;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use md5::Md5;
use sha1::Sha1;

pub(super) const FUNCTIONS: &[Function] = &[
    ("abspath", 1..=1, |it| Ok(it.files.absolute(&it.text(0)?)?.into())),
    ("basename", 1..=1, |it| Ok(base_name(&it.text(0)?).into())),
    ("dirname", 1..=1, |it| Ok(directory(&it.text(0)?).into())),
    ("file", 1..=1, |it| text_of(content(it)?)),
    ("filebase64", 1..=1, |it| Ok(STANDARD.encode(content(it)?).into())),
    ("filebase64sha256", 1..=1, |it| Ok(STANDARD.encode(Sha256::digest(content(it)?)).into())),
    ("filebase64sha512", 1..=1, |it| Ok(STANDARD.encode(Sha512::digest(content(it)?)).into())),
    ("fileexists", 1..=1, |it| Ok(it.files.exists(&path(it)?)?.into())),
    ("filemd5", 1..=1, |it| Ok(hex(&Md5::digest(content(it)?)))),
    ("filesha1", 1..=1, |it| Ok(hex(&Sha1::digest(content(it)?)))),
    ("filesha256", 1..=1, |it| Ok(hex(&Sha256::digest(content(it)?)))),
    ("filesha512", 1..=1, |it| Ok(hex(&Sha512::digest(content(it)?)))),
];

fn path(arguments: &Arguments<'_>) -> Result<Arc<str>, ValueProblem> {
    let path = arguments.text(0)?;
    arguments.budget.charge_path(&path)?;
    Ok(path)
}

fn content(arguments: &Arguments<'_>) -> Result<Vec<u8>, ValueProblem> {
    let content = arguments.files.read(&path(arguments)?)?;
    arguments.budget.charge(content.len())?;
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
fn directory(path: &str) -> String {
    let end = path.rfind('/').map_or(0, |at| at + 1);
    crate::address::clean_path(&path[..end])
}
