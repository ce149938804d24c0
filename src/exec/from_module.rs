//! `init -from-module=SOURCE`: copies a module into the empty working directory. If the tool did
//! that, it would go on to install, bypassing the cache, the mirror and the policy.

use std::path::Path;

use provender_foundation::address::{ModuleSource, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ResultExt as _};
use provender_foundation::fs::{file_names, is_temp_name, normalize_path, to_slash_string};
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::module::copy_module;

/// Whether the tools would copy a module into `dir`.
pub(super) fn is_empty_target(dir: &Path) -> Result<bool, Diagnostic> {
    let is_ignored = |name: &String| name == ".terraform" || is_temp_name(name);
    Ok(file_names(dir)?.iter().all(is_ignored))
}

/// The source in `text`. A relative path starts from the canonical directory `dir`.
pub(super) fn parse_source(text: &str, dir: &Path, tool: Tool) -> Result<ModuleSource, Diagnostic> {
    let source = if ModuleSource::is_local(text) {
        ModuleSource::parse(&to_slash_string(&normalize_path(&dir.join(text))), tool)
    } else {
        ModuleSource::parse(text, tool)
    };

    source.map_err(|error| {
        ErrorKind::Usage.error("the source in `-from-module` is invalid").caused_by(&error)
    })
}

pub(super) async fn copy_into(
    context: &RunContext<'_>,
    source: &ModuleSource,
    dir: &Path,
) -> Result<(), Diagnostic> {
    let clients = context.clients(FetchRules::INSTALL)?;
    let cache = context.writable_cache();

    let copied = copy_module(&clients.modules, cache.as_ref(), source, dir).await;
    copied.with_context(|| format!("cannot copy module `{}`", source.redacted()))
}
