//! `provender publish`.

use std::path::PathBuf;

use clap::builder::NonEmptyStringValueParser;
use clap::{ArgGroup, Args};

use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::publish::{
    MigrationReport, MigrationRequest, PublishReport, PublishRequest, SourceRegistryKey, migrate,
    publish,
};

use crate::args::write_mode;
use crate::commands::mirror::{confirmation, new_key_policy};
use crate::output::{AnyReport, confirm_keys};
use crate::session::Session;

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("key_source").args(["mirror", "from"]).multiple(true))]
pub(crate) struct PublishArgs {
    /// Module `HOST/NAMESPACE/NAME/SYSTEM@VERSION` or provider `HOST/NAMESPACE/TYPE@VERSION`
    #[arg(value_name = "ADDRESS")]
    release: String,

    /// Directory to publish [default: `.` for a module, `dist` for a provider]
    ///
    /// For a module that calls its neighbours, `PARENT//SUBDIR` packs all of PARENT.
    #[arg(value_name = "DIR", value_parser = NonEmptyStringValueParser::new())]
    dir: Option<String>,

    /// Publish all versions that this registry has, instead of a directory
    ///
    /// Pass the source registry's host, or the package's whole address in that registry if it
    /// differs. With `@VERSION`, only that version is copied. The files and signatures stay the
    /// same. To keep the host name, also pass `--mirror`. ADDRESS may be a pattern, such as
    /// `HOST/**` for a whole registry.
    #[arg(long, value_name = "HOST", conflicts_with_all = ["dir", "include", "key"])]
    from: Option<String>,

    /// Also publish this file or directory of a module, which git ignores or does not track; repeatable
    ///
    /// The path starts from DIR, or from its part before `//`, e.g. `build/function.zip`.
    #[arg(long, value_name = "PATH")]
    include: Vec<PathBuf>,

    /// Public key that has signed the provider, from `gpg --armor --export`
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,

    /// Write to this directory, bucket or OCI registry instead of uploading
    ///
    /// `PROVENDER_MIRROR` and the project file do not apply.
    #[arg(long, value_name = "LOCATION", value_parser = NonEmptyStringValueParser::new())]
    mirror: Option<String>,

    /// Accept a key that has not signed this provider before; needs `--mirror` or `--from`
    #[arg(long, requires = "key_source", hide_short_help = true)]
    accept_new_keys: bool,

    /// Check and list the files, without contacting the destination
    #[arg(long)]
    dry_run: bool,
}

impl PublishArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<AnyReport, Diagnostic> {
        match &self.from {
            Some(from) => Box::pin(self.migrate(session, from)).await.map(AnyReport::new),
            None => Box::pin(self.publish(session)).await.map(AnyReport::new),
        }
    }

    async fn migrate(
        &self,
        session: &Session<'_>,
        from: &str,
    ) -> Result<MigrationReport, Diagnostic> {
        let ask = |keys: &[SourceRegistryKey]| confirm_keys(&session.printer, keys);
        let keys = &confirmation(self.accept_new_keys, &ask);

        let mirror = self.mirror.as_deref();
        let mode = write_mode(self.dry_run);
        let request = MigrationRequest { address: &self.release, from, mirror, keys, mode };
        migrate(session, &request).await
    }

    async fn publish(&self, session: &Session<'_>) -> Result<PublishReport, Diagnostic> {
        let request = PublishRequest {
            release: &self.release,
            dir: self.dir.as_deref(),
            include: &self.include,
            key: self.key.as_deref(),
            mirror: self.mirror.as_deref(),
            new_keys: new_key_policy(self.accept_new_keys),
            mode: write_mode(self.dry_run),
        };

        publish(session, &request).await
    }
}
