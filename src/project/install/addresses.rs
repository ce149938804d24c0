//! `install` with addresses: providers into a filesystem mirror, or one module into a directory.

use std::path::{Path, PathBuf};

use provender_foundation::address::{ModuleRequest, RegistryModule, clean_path};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, hint};
use provender_packages::context::{FetchRules, RunContext, SourceChoice, parse_platforms};
use provender_packages::module::{InstallModuleRequest, install_module};
use provender_packages::report::Summary;

/// Installs the providers, or the one module, of `addresses` into `dir`. Without `platforms`,
/// providers are installed for the current one.
///
/// Fails if an address, a platform or the settings are invalid, a module comes with other addresses
/// or with platforms, or the module cannot be installed. Failures of providers are in the summary.
pub async fn install_addresses(
    context: &RunContext<'_>,
    addresses: &[String],
    platforms: &[String],
    dir: &Path,
) -> Result<Summary, Diagnostic> {
    let dir = context.resolve_path(dir);
    let Some(text) = addresses.iter().find(|text| is_module_address(text)) else {
        return Box::pin(install_providers(context, addresses, platforms, &dir)).await;
    };

    if addresses.len() > 1 {
        return Err(ErrorKind::Usage
            .error(format!("`{text}` is a module, and modules are installed one at a time"))
            .hint(hint!("run this command once for each module, with its own `--dir`")));
    }
    if !platforms.is_empty() {
        return Err(ErrorKind::Usage
            .error(format!("`{text}` is a module, and modules do not depend on the platform"))
            .hint("remove `--platform`"));
    }

    install_registry_module(context, text, dir).await
}

/// Installs the module `text`, e.g. `acme/vpc/aws//modules/x@~>5.0`.
async fn install_registry_module(
    context: &RunContext<'_>,
    text: &str,
    dir: PathBuf,
) -> Result<Summary, Diagnostic> {
    let (address, subdir) = split_subdir(text);
    let parsed = context.parse_module(&address)?;
    let request = InstallModuleRequest {
        module: RegistryModule { addr: parsed.addr, subdir },
        constraints: parsed.constraints,
        dir,
    };

    let clients = context.clients(FetchRules::INSTALL)?;
    let reporter = context.reporter();
    let cache = context.writable_cache();

    Box::pin(install_module(&clients.modules, cache.as_ref(), &*reporter, &request)).await
}

/// Whether an argument is a module address, with or without a subdirectory.
fn is_module_address(text: &str) -> bool {
    ModuleRequest::looks_like_module(&split_subdir(text).0)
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
