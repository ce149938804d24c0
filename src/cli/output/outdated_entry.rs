//! One form for the outdated providers and modules, from which the table and the JSON are made.

use crate::cli::output::json::{HeldBackJson, OutdatedJsonRow};
use crate::project::{HeldBack, OutdatedModule, OutdatedProvider, OutdatedReport, OutdatedTag};
use crate::version::{ModuleVersion, Version, VersionTag};

/// The versions of a provider or a module call in one root module.
pub(crate) struct OutdatedEntry {
    pub(crate) address: String,
    /// For a module, the names of its calls.
    pub(crate) key: Option<String>,
    pub(crate) root: Option<String>,
    constraints: String,
    /// The locked version, or else the installed one of a module.
    pub(crate) current: Option<DisplayVersion>,
    locked: Option<DisplayVersion>,
    /// Only for modules.
    installed: Option<DisplayVersion>,
    pub(crate) allowed: Option<DisplayVersion>,
    same_major: Option<DisplayVersion>,
    newest: Option<DisplayVersion>,
    newer_prerelease: Option<DisplayVersion>,
    held_back: Option<HeldBack>,
    pub(crate) is_outdated: bool,
}

pub(crate) struct DisplayVersion {
    text: String,
    numbers: Vec<u64>,
    is_prerelease: bool,
}

impl OutdatedEntry {
    /// Sorted by address, then root module, then key.
    pub(crate) fn from_report(report: &OutdatedReport) -> Vec<Self> {
        let providers = report.providers.iter().map(Self::from);
        let modules = report.modules.iter().map(Self::from);
        let tags = report.tags.iter().map(Self::from);
        let mut entries: Vec<Self> = providers.chain(modules).chain(tags).collect();
        entries.sort_by(|a, b| a.sort_key().cmp(&b.sort_key()));
        entries
    }

    fn sort_key(&self) -> impl Ord + '_ {
        (&self.address, &self.root, &self.key)
    }

    /// Whether the newest version has a higher major number than the current one.
    pub(crate) fn has_new_major(&self) -> bool {
        let current = self.current.as_ref().and_then(DisplayVersion::major);
        let newest = self.newest.as_ref().and_then(DisplayVersion::major);
        current.is_some() && newest > current
    }

    /// Whether the constraints exclude a newer version with the current major number.
    pub(crate) fn is_pinned(&self) -> bool {
        let versions = self.allowed.as_ref().zip(self.same_major.as_ref());
        versions.is_some_and(|(allowed, newest)| {
            (&newest.numbers, true) > (&allowed.numbers, !allowed.is_prerelease)
        })
    }

    /// Starts with what `upgrade` takes without `--major`, unless the row has that already.
    pub(crate) fn newest_cell(&self) -> String {
        let minor = self.same_major.iter().filter(|_| self.is_pinned() && self.has_new_major());
        let versions = minor.chain(&self.newest).chain(&self.newer_prerelease);
        let texts: Vec<String> = versions.map(DisplayVersion::label).collect();
        if texts.is_empty() {
            return "-".to_owned();
        }
        texts.join(", ")
    }

    pub(crate) fn into_json(self) -> OutdatedJsonRow {
        let text = |version: Option<DisplayVersion>| version.map(|it| it.text);
        let (kind, installed) = match &self.key {
            None => ("provider", None),
            Some(_) => ("module", Some(text(self.installed))),
        };
        OutdatedJsonRow {
            kind,
            address: self.address,
            key: self.key,
            root: self.root,
            constraints: self.constraints,
            locked: text(self.locked),
            installed,
            allowed: text(self.allowed),
            same_major: text(self.same_major),
            newest: text(self.newest),
            newer_prerelease: text(self.newer_prerelease),
            held_back: self.held_back.map(|it| HeldBackJson {
                version: it.version,
                until: it.until.map(|until| until.to_string()),
            }),
            behind: self.is_outdated,
        }
    }
}

impl From<&OutdatedProvider> for OutdatedEntry {
    fn from(row: &OutdatedProvider) -> Self {
        let display = |version: &Option<Version>| version.as_ref().map(DisplayVersion::from);
        Self {
            address: row.addr.to_string(),
            key: None,
            root: row.root.clone(),
            constraints: row.constraints.clone(),
            current: display(&row.locked),
            locked: display(&row.locked),
            installed: None,
            allowed: display(&row.allowed),
            same_major: display(&row.same_major),
            newest: display(&row.newest),
            newer_prerelease: display(&row.newer_prerelease),
            held_back: row.held_back.clone(),
            is_outdated: row.is_outdated(),
        }
    }
}

impl From<&OutdatedModule> for OutdatedEntry {
    fn from(row: &OutdatedModule) -> Self {
        let display = |version: &Option<ModuleVersion>| version.as_ref().map(DisplayVersion::from);
        Self {
            address: row.source.clone(),
            key: Some(row.key.clone()),
            root: row.root.clone(),
            constraints: row.constraints.clone(),
            current: row.current().map(DisplayVersion::from),
            locked: display(&row.locked),
            installed: display(&row.installed),
            allowed: display(&row.allowed),
            same_major: display(&row.same_major),
            newest: display(&row.newest),
            newer_prerelease: display(&row.newer_prerelease),
            held_back: row.held_back.clone(),
            is_outdated: row.is_outdated(),
        }
    }
}

impl From<&OutdatedTag> for OutdatedEntry {
    fn from(row: &OutdatedTag) -> Self {
        let current = || DisplayVersion::from(&row.source.tag);
        Self {
            address: row.source.address.clone(),
            key: Some(row.key.clone()),
            root: row.root.clone(),
            constraints: row.source.tag.to_string(),
            current: Some(current()),
            locked: row.is_locked.then(current),
            installed: row.is_installed.then(current),
            allowed: Some(current()),
            same_major: row.same_major.as_ref().map(DisplayVersion::from),
            newest: row.newest.as_ref().map(DisplayVersion::from),
            newer_prerelease: row.newer_prerelease.as_ref().map(DisplayVersion::from),
            held_back: None,
            is_outdated: false,
        }
    }
}

impl DisplayVersion {
    fn major(&self) -> Option<u64> {
        self.numbers.first().copied()
    }

    pub(crate) fn label(&self) -> String {
        if self.is_prerelease { format!("{} (prerelease)", self.text) } else { self.text.clone() }
    }
}

impl From<&Version> for DisplayVersion {
    fn from(version: &Version) -> Self {
        let numbers = vec![version.major(), version.minor(), version.patch()];
        Self { text: version.to_string(), numbers, is_prerelease: version.is_prerelease() }
    }
}

impl From<&ModuleVersion> for DisplayVersion {
    fn from(version: &ModuleVersion) -> Self {
        let numbers = version.numbers().to_vec();
        Self { text: version.to_string(), numbers, is_prerelease: version.is_prerelease() }
    }
}

impl From<&VersionTag> for DisplayVersion {
    fn from(tag: &VersionTag) -> Self {
        Self { text: tag.to_string(), ..Self::from(tag.version()) }
    }
}
