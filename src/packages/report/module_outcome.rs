//! The results for the modules of a root module.

use provender_configuration::UnresolvedCall;
use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::{ModuleSource, split_query};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::{CommitId, PackageIdentity};
use provender_foundation::version::ModuleVersion;
use provender_protocols::git::parse_pinned_commit;

use crate::report::finding::{FindingSubject, ModuleSubject};
use crate::report::format::{compared_revisions, git_revision};
use crate::report::outcome::Action;

/// The result for a call of a module that is not local, or for a module package.
#[derive(Debug)]
pub struct ModuleOutcome {
    /// Names of the module calls from the root, joined with `.`; empty outside of a root module.
    pub key: String,
    /// The normalized source, without secrets.
    pub source: String,
    /// The version, if the module comes from a registry.
    pub version: Option<String>,
    /// For text output: the git tag or commit, or the digest of a package that has changed.
    pub revision: Option<String>,
    /// The version or git revision that was locked before, if the run has changed it.
    pub previous: Option<String>,
    /// What the run did with the module.
    pub action: Action,
    /// The cause, if the module failed.
    pub error: Option<Diagnostic>,
    /// The path of the root module, if the run has several.
    pub root: Option<String>,
    /// Whether the module call names a full commit id.
    pub is_pinned: bool,
    /// Whether `install` has found no lock entry for the module call, although it needs one.
    pub is_unlocked: bool,
}

impl ModuleOutcome {
    /// An outcome without an error or a root module. `source` must already be redacted.
    pub fn new(
        key: impl Into<String>,
        source: impl Into<String>,
        version: Option<&ModuleVersion>,
        action: Action,
    ) -> Self {
        let source = source.into();
        Self {
            key: key.into(),
            revision: git_revision(&source, None),
            source,
            version: version.map(ToString::to_string),
            action,
            error: None,
            root: None,
            is_pinned: false,
            is_unlocked: false,
            previous: None,
        }
    }

    /// The outcome of a module call, with its source redacted.
    pub fn for_call(
        call: &UnresolvedCall,
        version: Option<&ModuleVersion>,
        action: Action,
    ) -> Self {
        let is_pinned = names_commit(&call.source);
        Self { is_pinned, ..Self::new(&*call.key, call.source.redacted(), version, action) }
    }

    /// The outcome of an entry in the module lock.
    pub fn for_entry(key: &str, entry: &LockedModule, action: Action) -> Self {
        Self::new(key, entry.source.as_str(), entry.version.as_ref(), action)
            .at_commit(entry.identity.commit())
    }

    /// Completes the revision with the commit of the package.
    #[must_use]
    pub fn at_commit(self, commit: Option<&CommitId>) -> Self {
        Self { revision: git_revision(&self.source, commit), ..self }
    }

    /// Names the `old` lock entry that `new` replaces, if it is another package of the same module.
    #[must_use]
    pub fn replacing(self, old: &LockedModule, new: &LockedModule) -> Self {
        // The query has the `ref`, so it differs between two revisions of one module. A move to the
        // other tool changes only the registry's host.
        let is_same_module = split_query(old.source.as_str()).0
            == split_query(new.source.as_str()).0
            || old.source.is_counterpart_of(&new.source);
        if !is_same_module {
            return self;
        }

        let packages = [old, new].map(|entry| (entry.source.as_str(), entry.identity.commit()));
        let [old_revision, revision] = compared_revisions(packages);
        if old.version != new.version || old_revision != revision {
            let previous = old.version.as_ref().map(ToString::to_string).or(old_revision);
            return Self { revision, previous, ..self };
        }
        if old.identity == new.identity && old.hash == new.hash {
            return self;
        }

        // The content has changed under the same version or revision, so only a digest can show the
        // difference.
        Self { revision: Some(content_label(new)), previous: Some(content_label(old)), ..self }
    }

    /// The revision, or else the version.
    pub fn version_label(&self) -> Option<String> {
        self.revision.clone().or_else(|| self.version.clone())
    }

    /// The module as the subject of a finding.
    pub fn subject(&self) -> FindingSubject {
        let module = ModuleSubject {
            key: self.key.clone(),
            source: self.source.clone(),
            version: self.version.clone(),
            revision: self.revision.clone(),
        };
        FindingSubject { module: Some(module), ..FindingSubject::default() }
    }

    /// Attaches the error, and changes the action to `Failed`.
    #[must_use]
    pub fn failed(self, error: Diagnostic) -> Self {
        Self { action: Action::Failed, error: Some(error), ..self }
    }
}

/// Tells apart two packages with the same source and version: `1.0.0@1a2b3c4`, or `1a2b3c4`.
fn content_label(entry: &LockedModule) -> String {
    let id: String = match &entry.identity {
        PackageIdentity::Commit(commit) => commit.short().to_owned(),
        PackageIdentity::Archive(digest) => digest.to_string().chars().take(7).collect(),
        PackageIdentity::Directory => entry.hash.all.to_string().chars().take(10).collect(),
    };

    match &entry.version {
        Some(version) => format!("{version}@{id}"),
        None => id,
    }
}

fn names_commit(source: &ModuleSource) -> bool {
    let ModuleSource::Remote(module) = source else { return false };
    let (_, query) = split_query(module.url());

    url::form_urlencoded::parse(query.as_bytes())
        .any(|(name, value)| name == "ref" && parse_pinned_commit(&value).is_some())
}
