//! The sources of `check`, which compares hashes with what no pull request can choose (promise 3),
//! and otherwise reads packages as `install` does.

use std::sync::Arc;

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Diagnostic;
use provender_settings::ProjectSettings;

use crate::context::mirror_location::MirrorLocation;
use crate::context::package_sources::is_network_mirror_at;
use crate::context::run_context::RunContext;
use crate::context::settings::{Settings, SourceOption};

impl RunContext<'_> {
    /// A copy of the context in which the mirror of `PROVENDER_MIRROR`, or of a project file that
    /// the user has named outside the checkout, counts like `--mirror`.
    ///
    /// Fails if the location of that mirror is malformed.
    pub fn with_trusted_mirror(&self) -> Result<Self, Diagnostic> {
        if self.settings.source.is_some() {
            return Ok(self.clone());
        }

        let no_project = ProjectSettings::default();
        let project = if self.is_project_file_in_checkout() { &no_project } else { &self.project };

        let mirror = self.settings.configured_mirror(project)?;
        Ok(self.with_source(mirror.map(|mirror| SourceOption::Mirror(mirror.location))))
    }

    /// A copy of the context without `--mirror`, if that names the user's `network_mirror`. Such a
    /// mirror has no modules, and the CLI configuration already leads to it.
    #[must_use]
    pub fn without_network_mirror_option(&self) -> Self {
        if self.has_network_mirror_option() { self.with_source(None) } else { self.clone() }
    }

    /// Whether `--mirror` names a `network_mirror` in the CLI configuration of either tool.
    pub fn has_network_mirror_option(&self) -> bool {
        let Some(MirrorLocation::Http(url)) = self.settings.source_mirror() else { return false };

        Tool::ALL.into_iter().any(|tool| {
            let blocks = self.cli_config_for(tool).provider_installations;
            let mut methods = blocks.iter().take(1).flat_map(|block| &block.methods);
            methods.any(|method| is_network_mirror_at(method, url))
        })
    }

    /// Whether a file in the checkout has a `host` block for either tool.
    pub fn has_host_block_in_checkout(&self) -> bool {
        Tool::ALL.into_iter().any(|tool| {
            let hosts = self.cli_config_for(tool).hosts;
            hosts.values().any(|block| self.is_in_checkout(&block.location.file))
        })
    }

    fn with_source(&self, source: Option<SourceOption>) -> Self {
        let mut settings = Settings::clone(&self.settings);
        settings.source = source;

        let mut context = self.clone();
        context.settings = Arc::new(settings);
        context
    }
}
