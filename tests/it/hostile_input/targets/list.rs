//! The list, which a new parser of hostile input joins.

use super::{
    configurations, documents, http, logins, modules, packages, server, syntax, terragrunt, texts,
};

/// One thing to feed.
pub(crate) struct Target {
    /// The argument of `fuzz/run`.
    pub(crate) name: &'static str,
    /// Inputs to begin from.
    pub(crate) seeds: fn() -> Vec<Vec<u8>>,
    /// Takes any bytes; panics if a parser does not keep its word.
    pub(crate) feed: fn(&[u8]),
}

macro_rules! targets {
    ($($module:ident: $($name:ident)*;)*) => {
        &[$($(Target {
            name: stringify!($name),
            seeds: $module::seeds::$name,
            feed: $module::$name,
        },)*)*]
    };
}

/// All of them.
pub(crate) const TARGETS: &[Target] = targets! {
    texts: versions addresses names;
    documents: lock_file project_file shasums registry_answers discovery_answer mirror_documents catalog receipt;
    configurations: module_configuration state cli_configuration;
    terragrunt: terragrunt_unit;
    server: server_request upload;
    syntax: native_syntax;
    logins: login_service login_answers credentials;
    modules: module_source module_answers module_lock module_archive;
    packages: archive signing_key signature;
    http: http_answers;
};
