//! The list of fuzz targets. Add a target for each new parser of untrusted input.

use super::{
    configurations, documents, http, logins, modules, packages, server, syntax, terragrunt, texts,
};

/// A function to fuzz, with its seed corpus.
pub struct Target {
    /// The argument of `fuzz/run`.
    pub name: &'static str,
    /// Returns the initial inputs, which the fuzzer mutates.
    pub seeds: fn() -> Vec<Vec<u8>>,
    /// Runs the target on arbitrary bytes. Panics if a parser violates an invariant.
    pub run: fn(&[u8]),
}

macro_rules! targets {
    ($($module:ident: $($name:ident)*;)*) => {
        &[$($(Target {
            name: stringify!($name),
            seeds: $module::seeds::$name,
            run: $module::$name,
        },)*)*]
    };
}

/// All fuzz targets, by module.
pub const TARGETS: &[Target] = targets! {
    texts: versions addresses names;
    documents: lock_file project_file shasums registry_responses discovery_response mirror_documents catalog receipt;
    configurations: module_configuration state cli_configuration;
    terragrunt: terragrunt_unit;
    server: server_request upload;
    syntax: native_syntax;
    logins: login_service login_responses credentials;
    modules: module_source module_responses module_lock module_archive;
    packages: archive signing_key signature;
    http: http_responses;
};
