//! `auth install-helper`: makes this program a credentials helper of the tools.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::process::current_program;
use provender_settings::{helper_install_dir, home_dir};

use crate::credentials::{HELPER_NAME, install_helper, keyring};
use crate::login::auth_session::AuthSession;

/// Where the helper is, and whether the tools use it.
#[derive(Debug, Serialize, JsonSchema)]
pub struct InstalledHelper {
    pub path: PathBuf,
    /// File and line of the block that selects the helper. `None` if the user has to add it.
    pub configured_in: Option<String>,
    /// The main CLI configuration file, if it exists.
    pub config_file: Option<PathBuf>,
}

/// Links this program where the tool looks for helpers.
///
/// Fails if this build has no keyring, there is no home directory, another program has the helper's
/// name, the link cannot be created, or its directory would hide the settings of `tofu`.
pub fn install_as_helper(auth: &AuthSession) -> Result<InstalledHelper, Diagnostic> {
    keyring::check_support()?;

    let home = home_dir(&auth.environment);
    let dir = helper_install_dir(auth.tool, &auth.environment, home.as_deref());
    let path = install_helper(&current_program()?, dir)?;

    Ok(InstalledHelper {
        path,
        configured_in: auth.config.helpers.get(HELPER_NAME).map(|block| block.location.to_string()),
        config_file: auth.main_file().cloned(),
    })
}
