//! `provender install` with the address of a module.

use std::path::Path;

use crate::address::{ModuleRequest, RegistryModule, clean_path};
use crate::cli::print_summary::report;
use crate::cli::session::{Purpose, Session};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::module::{InstallModuleRequest, install_module};

/// Whether an argument is a module address, with or without a subdirectory.
pub(crate) fn is_module_address(text: &str) -> bool {
    ModuleRequest::looks_like_module(&split_subdir(text).0)
}

/// Installs the module `text`, e.g. `acme/vpc/aws//modules/x@~>5.0`, into `dir`.
pub(crate) async fn run(
    session: &Session<'_>,
    text: &str,
    dir: &Path,
) -> Result<Option<ExitCode>, Diagnostic> {
    let (address, subdir) = split_subdir(text);
    let request = session.parse_module(&address)?;
    let request = InstallModuleRequest {
        module: RegistryModule { addr: request.addr, subdir },
        constraints: request.constraints,
        dir: session.resolve_path(dir),
    };
    let clients = session.clients(Purpose::Install)?;
    let reporter = session.reporter();
    let cache = session.writable_cache();
    let fetcher = clients.fetcher(&reporter, cache.as_ref());
    let summary = install_module(&clients.modules, &fetcher, &request).await?;
    drop(reporter);
    Ok(report(session, "install", &summary))
}

/// Splits an argument into the address with its constraint, and the subdirectory.
fn split_subdir(text: &str) -> (String, String) {
    let (address, constraint) = match text.split_once('@') {
        Some((address, constraint)) => (address, format!("@{constraint}")),
        None => (text, String::new()),
    };
    match address.split_once("//") {
        Some((address, subdir)) if !subdir.is_empty() => {
            (format!("{address}{constraint}"), clean_path(subdir))
        }
        Some((address, _)) => (format!("{address}{constraint}"), String::new()),
        None => (text.to_owned(), String::new()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn subdir_comes_between_address_and_constraint() {
        for (text, address, subdir) in [
            ("a/b/c", "a/b/c", ""),
            ("a/b/c@~> 1.0", "a/b/c@~> 1.0", ""),
            ("a/b/c//x/../y@1", "a/b/c@1", "y"),
            ("h.example/a/b/c//x", "h.example/a/b/c", "x"),
            ("a/b/c//", "a/b/c", ""),
            ("a/b/c//../x", "a/b/c", "../x"),
        ] {
            let expected = (address.to_owned(), subdir.to_owned());
            assert_eq!(split_subdir(text), expected, "{text}");
            assert!(is_module_address(text), "{text}");
        }
        for text in ["a", "a/b", "h.example/a/b", "a/b@1"] {
            assert!(!is_module_address(text), "{text}");
        }
    }
}
