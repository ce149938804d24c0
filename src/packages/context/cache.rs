//! The package cache of a run: found from the options, opened once, trimmed at the end.

use std::cell::OnceCell;
use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{Diagnostic, ResultExt};
use provender_settings::{Environment, UntrustedDirs, default_cache_dir, environment};

use crate::cache::{CacheLimitation, LinkMode, PackageCache, trim_cache};
use crate::context::options::RunOptions;

/// The location and settings of a run's package cache, which is opened when it is first needed.
#[derive(Clone)]
pub struct RunCache {
    /// The cache directory; `None` with `--no-cache`, or without a home directory.
    dir: Option<PathBuf>,
    /// Whether the cache is in the checkout. Some CI systems only keep files from there.
    is_in_checkout: bool,
    /// Whether the user named the directory.
    is_explicit: bool,
    /// Whether `--no-cache` has turned the cache off.
    is_disabled: bool,
    pub link_mode: LinkMode,
    /// Set when the cache is first opened for writing.
    writable: OnceCell<Option<PackageCache>>,
}

impl RunCache {
    /// Uses `--cache-dir`, then `PROVENDER_CACHE_DIR`, then the user's cache directory.
    pub(crate) fn new(
        options: &RunOptions<'_>,
        environment: &Environment,
        checkout: &UntrustedDirs,
    ) -> Result<Self, Diagnostic> {
        let variable = environment.non_empty(environment::PROVENDER_CACHE_DIR);
        let from_option = options.cache_dir.map(|path| options.dir().join(path));
        let explicit = from_option.or_else(|| variable.map(|path| options.working_dir.join(path)));
        let is_explicit = explicit.is_some();

        let cache_dir = explicit.or_else(|| default_cache_dir(environment));
        let cache_dir = if options.no_cache { None } else { cache_dir };
        let is_in_checkout = cache_dir.as_ref().is_some_and(|dir| checkout.contains(dir));

        // Refuse a symlink in the checkout, because a pull request could use it to redirect the
        // cache's writes.
        let cache_dir = cache_dir.filter(|dir| !is_in_checkout || !dir.is_symlink());

        Ok(Self {
            dir: cache_dir,
            is_in_checkout,
            is_explicit,
            is_disabled: options.no_cache,
            link_mode: link_mode(options, environment)?,
            writable: OnceCell::new(),
        })
    }

    /// The directory, which may not exist yet.
    pub fn dir(&self) -> Option<&Path> {
        self.dir.as_deref()
    }

    /// The directory of the cache, which may not exist yet; `None` if it is in the checkout.
    pub(crate) fn trusted_dir(&self) -> Option<PathBuf> {
        if self.is_in_checkout { None } else { Some(self.dir()?.into()) }
    }

    /// The cache if it exists.
    pub fn open_existing(&self) -> Option<PackageCache> {
        PackageCache::open_existing(self.dir()?).map(|cache| self.configure(cache))
    }

    /// Why the cache cannot serve `--offline`; `None` if it can, or does not exist yet.
    pub(crate) fn limitation(&self) -> Option<CacheLimitation> {
        if self.is_disabled {
            return Some(CacheLimitation::Disabled);
        }
        if self.is_in_checkout {
            return Some(CacheLimitation::InCheckout);
        }

        self.dir().map_or(Some(CacheLimitation::Unavailable), PackageCache::find_limitation)
    }

    fn configure(&self, cache: PackageCache) -> PackageCache {
        if self.is_in_checkout { cache.in_checkout() } else { cache }
    }

    /// Opens the cache, creating it if needed. Returns `None` if that fails, with a warning if the
    /// user named the directory. Containers often have no writable home directory.
    pub(crate) fn open_or_create(&self) -> Option<PackageCache> {
        let opened = self.writable.get_or_init(|| {
            PackageCache::open(self.dir()?)
                .map(|cache| self.configure(cache))
                .inspect_err(|error| {
                    let cause = std::error::Error::source(error);
                    let cause = cause.map(|cause| format!(": {cause}")).unwrap_or_default();
                    let text = format!("not using the package cache: {error}{cause}");
                    if self.is_explicit {
                        tracing::warn!("{text}");
                    } else {
                        tracing::info!("{text}");
                    }
                })
                .ok()
        });
        opened.clone()
    }

    /// Keeps the cache from growing without limit.
    pub async fn trim(&self) {
        if let Some(Some(cache)) = self.writable.get()
            && let Err(error) = trim_cache(cache.clone()).await
        {
            tracing::info!("cannot trim the package cache: {error}");
        }
    }
}

/// Uses `--link-mode`, then `PROVENDER_LINK_MODE`.
fn link_mode(options: &RunOptions<'_>, environment: &Environment) -> Result<LinkMode, Diagnostic> {
    match (options.link_mode, environment.non_empty(environment::PROVENDER_LINK_MODE)) {
        (Some(link_mode), _) => Ok(link_mode),
        (None, Some(text)) => text
            .parse::<LinkMode>()
            .context("invalid value in the environment variable `PROVENDER_LINK_MODE`"),
        (None, None) => Ok(LinkMode::default()),
    }
}
