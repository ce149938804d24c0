//! The commands that hints suggest, as values. Only `cli` knows their options.

use std::collections::BTreeSet;

use crate::diagnostic::ShellWords;

/// A command that a hint suggests. The code that creates an error says which work is needed. `cli`
/// spells the command, and adds the directory, the root modules and the source of the run.
///
/// The strings are addresses, hosts and locations as a user would type them, without quotes.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Suggestion {
    Lock(LockSuggestion),
    /// Lock a mirror's package although it matches no locked hash. `mirror_option` is an option of
    /// `providers lock`, such as `-fs-mirror=DIR`.
    LockFromMirror {
        provider: String,
        platform: String,
        mirror_option: ShellWords,
    },
    Install,
    InstallModules,
    /// Install modules again, at the newest allowed versions.
    ReinstallModules,
    /// Install the packages that this run has found missing, for the platforms of the run.
    InstallMissing,
    /// Upgrade one package, or all packages.
    Upgrade(Option<String>),
    /// Go back to an older version, which is named as `ADDRESS@VERSION`.
    Downgrade(String),
    /// Leave the denied releases.
    UpgradeDenied {
        crosses_major: bool,
        allows_downgrade: bool,
    },
    /// Repeat this upgrade, and let it lower the packages that are in its way.
    AllowDowngrade,
    /// Make the upgrades that this run has only previewed.
    ApplyUpgrades,
    /// Compare the lock files with the published packages.
    VerifyPublished,
    /// Compare the lock files with the registries, even if the run has a mirror.
    VerifyWithoutMirror,
    /// Install damaged packages again, for the platforms of the run.
    RepairInstalled,
    ShowTree,
    /// Show the modules that require this package.
    ShowDependents(String),
    ListVersions(String),
    /// Show where this provider would be downloaded from.
    Explain(String),
    LogIn(String),
    /// Store an existing token for this host.
    StoreToken(String),
    AddToMirror(MirrorAddition),
    /// Mirror what the root modules of the run need, for every platform.
    MirrorAllPlatforms,
    /// Store the rules of a project file in a mirror.
    StoreRules {
        file: String,
        mirror: String,
    },
    ListMirror(String),
    VerifyMirror {
        mirror: String,
        fix: bool,
    },
    RepairMirror(String),
    /// Generate the Terragrunt stacks in this directory, or in the current one.
    GenerateStacks(Option<String>),
}

impl Suggestion {
    /// Suggests locking without any options.
    pub fn lock() -> Self {
        LockSuggestion::default().into()
    }

    /// Suggests locking the newest allowed version of every package.
    pub fn lock_newest() -> Self {
        LockSuggestion { goal: LockGoal::Newest, ..LockSuggestion::default() }.into()
    }

    /// Suggests locking only the providers with these addresses.
    pub fn lock_only(addresses: Vec<String>) -> Self {
        LockSuggestion { goal: LockGoal::Only(addresses), ..LockSuggestion::default() }.into()
    }

    /// Suggests selecting the version of one package again.
    pub fn relock(package: String) -> Self {
        LockSuggestion::default().upgrade(package, None).into()
    }

    /// A value that is equal for the suggestions that one hint can combine.
    pub(super) fn merge_key(&self) -> Self {
        if let Self::AddToMirror(addition) = self {
            let is_pruned = addition.is_pruned;
            return MirrorAddition { is_pruned, ..MirrorAddition::new(None, &addition.mirror) }
                .into();
        }

        let Self::Lock(lock) = self else { return self.clone() };
        LockSuggestion {
            goal: lock.goal.clone(),
            ignores_mirror: lock.ignores_mirror,
            ..LockSuggestion::default()
        }
        .into()
    }
}

/// A package that a mirror lacks.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MirrorAddition {
    /// `ADDRESS[@VERSION]`. `None` for a module that is not from a registry, since only its root
    /// module can name it.
    pub package: Option<String>,
    pub platform: Option<String>,
    /// Whether the mirror has the version for other platforms, so that an update with its usual
    /// platforms may not add this one.
    pub has_version: bool,
    /// Whether the mirror has pruned the package but still has its files, so that no origin is needed.
    pub is_pruned: bool,
    pub mirror: String,
}

impl MirrorAddition {
    /// An addition for the usual platforms of `mirror`.
    pub fn new(package: Option<String>, mirror: &(impl ToString + ?Sized)) -> Self {
        Self {
            package,
            platform: None,
            has_version: false,
            is_pruned: false,
            mirror: mirror.to_string(),
        }
    }
}

impl From<MirrorAddition> for Suggestion {
    fn from(addition: MirrorAddition) -> Self {
        Self::AddToMirror(addition)
    }
}

/// The changes that the lock files of one root module need.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LockSuggestion {
    pub goal: LockGoal,
    pub allows_downgrade: bool,
    /// Whether to remove unused providers, even if a state may need them.
    pub prunes: bool,
    /// Whether the packages must come from their origins, even if the run has a mirror.
    pub ignores_mirror: bool,
    /// The platforms whose hashes are missing.
    pub platforms: BTreeSet<String>,
    pub upgrades: BTreeSet<UpgradeTarget>,
}

/// The purpose of a [`LockSuggestion`].
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum LockGoal {
    /// Lock all packages that the configuration requires.
    #[default]
    Complete,
    /// Make the changes that this run has found, with the platforms and options of the run.
    Repair,
    /// Lock the newest allowed version of every package.
    Newest,
    /// Lock the providers that the configuration requires. The modules may stay as they are.
    Providers,
    /// Lock only the providers with these addresses.
    Only(Vec<String>),
}

/// A package or a module call whose version is selected again.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct UpgradeTarget {
    pub name: String,
    /// The source of the call `name`, if that source means the same package in every root module.
    pub source: Option<String>,
}

impl LockSuggestion {
    /// A suggestion with the goal [`LockGoal::Repair`].
    pub fn repair() -> Self {
        Self { goal: LockGoal::Repair, ..Self::default() }
    }

    /// Adds a platform whose hashes are missing.
    #[must_use]
    pub fn platform(mut self, platform: &impl ToString) -> Self {
        self.platforms.insert(platform.to_string());
        self
    }

    /// Adds an [`UpgradeTarget`].
    #[must_use]
    pub fn upgrade(mut self, name: String, source: Option<String>) -> Self {
        self.upgrades.insert(UpgradeTarget { name, source });
        self
    }
}

impl From<LockSuggestion> for Suggestion {
    fn from(lock: LockSuggestion) -> Self {
        Self::Lock(lock)
    }
}
