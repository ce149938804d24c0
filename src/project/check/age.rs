//! Applies the age rules to locked releases, which a plain `init` has selected without them.
//!
//! Only `check` does this, so that a new rule stops no deployment of code that has been merged. A git
//! tag that the configuration names may have any age.

use futures_util::{StreamExt, stream};

use provender_foundation::address::{ModuleSource, PackageId, Platform};
use provender_foundation::diagnostic::Diagnostic;

use crate::resolve::ResolvedRoot;
use crate::roots::ConfiguredRoot;

/// The errors for the releases in use that are held back, for each of `roots`. These must have the
/// sources with which hashes are compared, so that the checkout cannot supply a date.
pub(super) async fn held_back_errors(
    roots: &[ConfiguredRoot<'_>],
    resolved: &[Result<ResolvedRoot, Diagnostic>],
    jobs: usize,
) -> Vec<Vec<Diagnostic>> {
    let checks =
        stream::iter(roots.iter().zip(resolved)).map(async |(root, result)| match result {
            Ok(resolved) => check_root(root, resolved).await,
            Err(_) => Vec::new(),
        });
    checks.buffered(jobs).collect().await
}

async fn check_root(root: &ConfiguredRoot<'_>, resolved: &ResolvedRoot) -> Vec<Diagnostic> {
    root.register(resolved.required(), &resolved.locks().usable);

    let mut held_back = Vec::new();
    for (addr, version) in resolved.providers() {
        let Ok(version) = version.clone() else { continue };
        let id = PackageId { addr: addr.clone(), version, platform: Platform::current() };
        held_back.extend(root.source.check_locked_age(&id).await);
    }
    for called in resolved.calls().values() {
        if let (ModuleSource::Registry(module), Some(version)) =
            (&called.call.source, &called.version)
        {
            root.module_resolver.register_call_host(&called.call);
            held_back.extend(root.module_resolver.check_locked_age(&module.addr, version).await);
        }
    }

    held_back.sort();
    held_back.dedup();
    let in_root = |held| Diagnostic::from(held).in_root("check", root.name.as_deref());
    held_back.into_iter().map(in_root).collect()
}
