//! Offers the installed providers to `init` as an implied local mirror.
//!
//! The tools ask the registry for the versions of every provider, even if it is installed. But on
//! Linux they search `terraform/plugins` below each entry of `XDG_DATA_DIRS`, and ask no registry
//! about the providers that they find there (facts/providers 6.7). Unlike with `-plugin-dir`, they
//! still download any other provider, such as one that only a remote state needs.

use std::path::{Path, PathBuf};

use provender_configuration::RootModule;
use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{self, TempDir};
use provender_packages::context::RunContext;
use provender_settings::system_data_dirs;

use crate::tool_call::ToolCall;

/// The path to `providers` in the data directory, from the directory of a link:
/// `TEMP_DIR/terraform/plugins/HOST/NAMESPACE/TYPE/VERSION`.
const PROVIDERS_FROM_LINK: &str = "../../../../../../../providers";

/// Links to the installed providers, for one `init`. Dropping this removes them, because an
/// archiver that follows links would store each provider twice.
pub struct ImpliedMirror {
    /// The value of `XDG_DATA_DIRS` for the tool.
    pub data_dirs: String,
    _dir: TempDir,
}

/// Creates the mirror with the packages `ids`, whose `h1:` hashes are locked. The tool would install
/// any other package again, and replace its directory with a link to itself. Returns `None` if the
/// tool would not use the mirror. Blocks the thread.
///
/// Fails if the links cannot be written.
pub(super) fn create_implied_mirror(
    context: &RunContext<'_>,
    call: &ToolCall,
    root: &RootModule,
    ids: &[PackageId],
) -> Result<Option<ImpliedMirror>, Diagnostic> {
    let is_searched = cfg!(target_os = "linux")
        && context.cli_config().provider_installations.is_empty()
        && call.value("plugin-dir").is_none();
    if !is_searched || ids.is_empty() {
        return Ok(None);
    }

    // Each call has its own directory, so that it removes no links that another `init` still reads.
    let dir = TempDir::create_beside(&root.data_dir.join("providers"))?;
    let Some(entry) = dir.path().unchecked().to_str().filter(|path| !path.contains(':')) else {
        return Ok(None);
    };

    for id in ids {
        let path = package_path(id);
        let link = dir.path().join("terraform/plugins").join(&path);
        fs::link_dir(&Path::new(PROVIDERS_FROM_LINK).join(path), &link)?;
    }

    let data_dirs = format!("{}:{entry}", system_data_dirs(context.environment));
    Ok(Some(ImpliedMirror { data_dirs, _dir: dir }))
}

/// The directory of a package in the unpacked layout, as a relative path.
fn package_path(id: &PackageId) -> PathBuf {
    let PackageId { addr, version, platform } = id;
    let host = addr.hostname().for_display();
    format!("{host}/{}/{}/{version}/{platform}", addr.namespace(), addr.ty()).into()
}
