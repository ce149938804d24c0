//! `provender cache`: inspect and clean up the package cache.

use std::time::{Duration, SystemTime};

use clap::{Args, Subcommand};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_packages::cache::{CacheDir, CacheGcRequest};
use provender_packages::context::not_a_directory;
use provender_settings::parse_duration;

use crate::args::{CACHE_DIR, JOBS, PreviewArgs, parse_size, shared_options};
use crate::help::HelpAttributes as _;
use crate::output::AnyReport;
use crate::session::Session;

#[derive(Debug, Subcommand)]
pub(crate) enum CacheCommand {
    /// Show the contents, location and size of the package cache
    #[command(args = shared_options(&[CACHE_DIR]))]
    #[command(short_help_adds = &["cache-dir", "json"])]
    #[command(example = "cache info --json")]
    Info,
    /// Print the directory of the package cache
    #[command(args = shared_options(&[CACHE_DIR]))]
    #[command(short_help_adds = &["cache-dir", "json"])]
    #[command(example = "cache dir")]
    Dir,
    /// Check every file in the package cache for damage
    ///
    /// Lists every problem and deletes the damaged files. They are restored or downloaded again
    /// the next time they are needed. Exits with 10 if contents differ, and with 11 if files are
    /// only missing.
    #[command(args = shared_options(&[CACHE_DIR, JOBS]))]
    #[command(short_help_adds = &["cache-dir", "json"])]
    #[command(example = "cache verify --json")]
    Verify,
    /// Delete packages from the cache
    ///
    /// Always deletes leftovers of killed runs, and the files that `install` and `lock` do not
    /// need, such as the archive of an unpacked provider. Installed packages are not affected.
    #[command(alias = "prune", args = shared_options(&[CACHE_DIR]))]
    #[command(short_help_adds = &["check", "cache-dir", "json"])]
    #[command(example = "cache gc --max-size 5GiB")]
    Gc(CacheGcArgs),
    /// Delete all packages from the cache
    ///
    /// Installed packages are not affected.
    #[command(args = shared_options(&[CACHE_DIR]))]
    #[command(short_help_adds = &["cache-dir", "json"])]
    #[command(example = "cache clean")]
    Clean,
}

#[derive(Debug, Args)]
#[command(mut_arg("dry_run", |arg| arg.help("List the packages to delete, and delete nothing")))]
#[command(mut_arg("check", |arg| arg.help("Like `--dry-run`, but exit with 11 if a package would be deleted")))]
pub(crate) struct CacheGcArgs {
    /// Delete the least recently used packages until the cache is at most SIZE, e.g. `5GiB`
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    pub(crate) max_size: Option<u64>,

    /// Delete packages that were not used for this long, e.g. `30d` or `2h`
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    pub(crate) unused_for: Option<Duration>,

    #[command(flatten)]
    preview: PreviewArgs,
}

impl CacheCommand {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<AnyReport, Diagnostic> {
        let cache = cache_dir(session)?;

        match self {
            Self::Info => cache.list().map(AnyReport::new),
            Self::Dir => Ok(AnyReport::new(cache.location())),
            Self::Clean => {
                let everything = CacheGcArgs {
                    max_size: Some(0),
                    unused_for: Some(Duration::ZERO),
                    preview: PreviewArgs::default(),
                };
                cache.collect_garbage(everything.request()).await.map(AnyReport::new)
            }
            Self::Verify => cache.verify(session.settings.jobs).await.map(AnyReport::new),
            Self::Gc(args) => {
                let report = cache.collect_garbage(args.request()).await?;
                Ok(AnyReport::new(if args.preview.check { report.checked() } else { report }))
            }
        }
    }
}

impl CacheGcArgs {
    fn request(&self) -> CacheGcRequest {
        CacheGcRequest {
            max_size: self.max_size,
            max_module_size: None,
            unused_for: self.unused_for,
            now: SystemTime::now(),
            write_mode: self.preview.write_mode(),
        }
    }
}

fn cache_dir(session: &Session<'_>) -> Result<CacheDir, Diagnostic> {
    let dir = session.cache.dir().ok_or_else(|| {
        ErrorKind::Usage.error("there is no package cache").hint("name one with `--cache-dir DIR`")
    })?;
    if dir.exists() && !dir.is_dir() {
        return Err(not_a_directory(dir));
    }

    Ok(CacheDir { dir: dir.to_owned(), packages: session.cache.open_existing() })
}
