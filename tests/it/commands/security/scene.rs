//! Helpers that the tests of several promises share.

use crate::commands::module_scene::file;
use crate::commands::scene::Scene;
use crate::support::Reply;
use crate::support::archive::zip;

/// Serves a module that is one file; its source.
pub(super) fn served(scene: &Scene, path: &str, configuration: &str) -> String {
    let archive = zip(&[file("main.tf", configuration)]);
    scene.registry.route(path, Reply::body(archive));
    scene.registry.url(path)
}
