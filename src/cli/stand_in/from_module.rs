//! `init -from-module=SOURCE`: copies a module into the empty working directory. If the tool did
//! that, it would go on to install past the cache, the mirror and the policy.

use std::path::Path;

use crate::address::{ModuleSource, Tool};
use crate::cli::session::{Session, SourceSelection};
use crate::diagnostic::{Diagnostic, ResultExt as _};
use crate::fs::{file_names, is_temp_name, normalize_path, to_slash_string};
use crate::module::copy_module;
use crate::report::SilentReporter;

/// The source in `text`, with a path made absolute. `None` if the tool refuses the call before it
/// downloads anything: the source is invalid, or the canonical directory `dir` is not empty.
pub(super) fn source_to_copy(text: &str, dir: &Path, tool: Tool) -> Option<ModuleSource> {
    let is_ignored = |name: &String| name == ".terraform" || is_temp_name(name);
    if !file_names(dir).ok()?.iter().all(is_ignored) {
        return None;
    }
    if ModuleSource::is_local(text) {
        return ModuleSource::parse(&to_slash_string(&normalize_path(&dir.join(text))), tool).ok();
    }
    ModuleSource::parse(text, tool).ok()
}

pub(super) async fn copy_into(
    session: &Session<'_>,
    source: &ModuleSource,
    dir: &Path,
    mirror: Option<&str>,
) -> Result<(), Diagnostic> {
    let clients = session.clients(SourceSelection::InstallationMethods.or_mirror(mirror))?;
    let cache = session.writable_cache();
    let fetcher = clients.fetcher(&SilentReporter, cache.as_ref());
    let copied = copy_module(&clients.modules, &fetcher, source, dir).await;
    copied.with_context(|| format!("cannot copy module `{}`", source.redacted()))
}
