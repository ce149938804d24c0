//! Helpers that the tests of several promises share.

use crate::commands::fixture::Fixture;
use crate::commands::module_fixture::file;
use crate::support::Reply;
use crate::support::archive::zip;

/// Serves a module archive that contains only `main.tf`, and returns its source address.
pub(super) fn serve_module(fixture: &Fixture, path: &str, configuration: &str) -> String {
    let archive = zip(&[file("main.tf", configuration)]);
    fixture.registry.route(path, Reply::body(archive));
    fixture.registry.url(path)
}
