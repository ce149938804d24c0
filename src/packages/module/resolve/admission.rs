//! Finds the facts about a module that the gate needs: the mirror's denials, its tags and its date.

use std::iter;

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{
    GitRelease, ModuleAddr, ModuleSource, RefKind, Release, RemoteModule,
};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::CommitId;
use provender_foundation::task::boxed;
use provender_foundation::version::ModuleVersion;
use provender_protocols::git::GitSource;
use provender_protocols::registry::SpecifiedModule;
use provender_settings::{BlockedRelease, PartlyKnownSource};

use crate::gate::{Admission, Gate, MirrorDenials, Purpose, ReleaseDate, with_min_age_hint};
use crate::module::mirror::{CatalogSource, ModuleMirror};
use crate::module::resolve::resolver::ModuleResolver;
use crate::module::resolve::tag_search::TagSearch;
use crate::module::resolve::tags::GitModule;

impl ModuleResolver {
    /// Asks the gate about the module of `call`; `None` for a registry module without a `version`.
    ///
    /// `commit` is locked or installed, and is judged in place of the one that a tag now points to.
    /// With [`Purpose::Add`], it is only exempt from the minimum age.
    ///
    /// Fails if the mirror, the date or the tags are needed, and cannot be read.
    pub async fn admit_call(
        &self,
        call: &UnresolvedCall,
        version: Option<&ModuleVersion>,
        commit: Option<&CommitId>,
        purpose: Purpose,
    ) -> Result<Option<Admission>, Diagnostic> {
        match (&call.source, version) {
            (ModuleSource::Registry(module), Some(version)) => {
                Box::pin(self.admit_version(&module.addr, version, purpose)).await.map(Some)
            }
            (ModuleSource::Remote(module), _) => {
                Box::pin(self.admit_remote(call, module, commit, purpose)).await.map(Some)
            }
            (ModuleSource::Registry(_), None) | (ModuleSource::Local(_), _) => Ok(None),
        }
    }

    /// Like [`Self::admit_call`], for a version of a registry module.
    pub async fn admit_version(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        purpose: Purpose,
    ) -> Result<Admission, Diagnostic> {
        let release = Release::module(addr, version);
        let denials =
            denials(self.registry_mirror(addr), CatalogSource::Registry(addr), Some(version));
        let gate = Box::pin(self.policy.gate(&release, purpose, denials)).await?;

        let date = async {
            let released = self.release_date(addr, version).await.map_err(|error| {
                let message = format!("cannot find out when version {version} was released");
                with_min_age_hint(error).context(message)
            })?;

            let released = match released {
                Some(released) => Some(released),
                None => self.registry_date(addr, version).await?,
            };
            Ok(released.map_or(ReleaseDate::Undated, ReleaseDate::Known))
        };

        Box::pin(gate.admit(release, purpose, date)).await
    }

    /// Why the project or the mirror denies a version of a registry module.
    pub async fn version_denial(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Option<Box<BlockedRelease>> {
        let denials =
            denials(self.registry_mirror(addr), CatalogSource::Registry(addr), Some(version));
        Box::pin(self.policy.denial(&Release::module(addr, version), denials)).await
    }

    /// Fails if the project or the mirror may deny a module that `source` stands for, or if the mirror
    /// refuses to tell. The caller adds how to name the source.
    pub async fn check_uncertain(
        &self,
        source: PartlyKnownSource<'_>,
        purpose: Purpose,
    ) -> Result<(), Diagnostic> {
        let package = match source {
            PartlyKnownSource::Refs(release) => release.source(),
            PartlyKnownSource::Unknown | PartlyKnownSource::Versions(..) => None,
        };
        let is_git = matches!(source, PartlyKnownSource::Refs(Release::Git(_)));
        let git = package.filter(|_| is_git).map(|package| package.trim_start_matches("git::"));
        let git = git.and_then(|url| GitSource::parse(url).ok());

        let (mirror, catalog) = match (source, &git) {
            (PartlyKnownSource::Versions(addr, _), _) => {
                (self.registry_mirror(addr), Some(CatalogSource::Registry(addr)))
            }
            (_, Some(git)) => (self.repository_mirror(git), Some(CatalogSource::Repository(git))),
            _ if package.is_some_and(|package| self.direct.has_source(package)) => (None, None),
            // An archive's catalog is named by its whole URL, which is unknown.
            _ => (self.mirror.as_deref(), None),
        };

        let request = async {
            match catalog {
                Some(catalog) => denials(mirror, catalog, None).await,
                None => rules(mirror).await,
            }
        };
        let gate = Box::pin(self.policy.open_gate(purpose, request)).await?;
        gate.check_uncertain(source, mirror.map_or("", ModuleMirror::location))
    }

    /// The gate with all rules, but without the statuses of any package. Fails like
    /// [`Self::admit_call`].
    pub(crate) async fn gate_for_any_module(
        &self,
        purpose: Purpose,
    ) -> Result<Gate<'_>, Diagnostic> {
        Box::pin(self.policy.open_gate(purpose, rules(self.mirror.as_deref()))).await
    }

    /// Why the age rules hold back a locked version, as far as its source states a date.
    pub async fn check_locked_age(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Option<Box<BlockedRelease>> {
        let dates = async { [self.release_date(addr, version).await.unwrap_or_default()] };
        self.policy.check_locked_age(&Release::module(addr, version), dates).await
    }

    /// The gate for all refs of the repository `source`. Fails like [`Self::admit_call`].
    pub async fn repository_gate(
        &self,
        source: &GitSource,
        purpose: Purpose,
    ) -> Result<Gate<'_>, Diagnostic> {
        let denials =
            denials(self.repository_mirror(source), CatalogSource::Repository(source), None);
        Box::pin(self.policy.gate(&Release::repository(&source.url), purpose, denials)).await
    }

    /// Fails if a rule that the mirror which `mirror` fills has recorded denies a repository or an
    /// archive. That mirror judges a commit or a moving tag once it has the tags.
    pub async fn check_destination(&self, module: &SpecifiedModule) -> Result<(), Diagnostic> {
        let mut release = Release::from_remote(&module.module);
        if let Release::Git(named @ GitRelease { tags: Some(_), .. }) = &release
            && let Ok(source) = GitSource::from_module(module)
        {
            let is_denied = |release: &Release| self.policy.recorded_denial(release).is_some();
            release = self.tag_or_branch(&GitModule(source), named, None, is_denied).await;
        }
        self.policy.recorded_denial(&release).map_or(Ok(()), |denied| Err(denied.into()))
    }

    /// Like [`Self::admit_call`], for a repository or an archive.
    #[boxed]
    pub(super) async fn admit_remote(
        &self,
        call: &UnresolvedCall,
        module: &RemoteModule,
        commit: Option<&CommitId>,
        purpose: Purpose,
    ) -> Result<Admission, Diagnostic> {
        let package = module.with_subdir("");
        let package = SpecifiedModule { module: package, specified_by: call.origin.into() };
        let git = GitModule::from_call(call);
        let named = Release::from_remote(module);

        // Ask the rules without any tags first, so that a source that is denied whatever its tags are
        // is refused before any request to its origin.
        let (untagged, mirror) = if let Release::Git(named) = &named {
            (Release::Git(named.with_tags(None)), git.as_ref().and(self.mirror_for(&package)))
        } else {
            (named.clone(), self.mirror_for(&package))
        };
        let source = match &git {
            Some(git) => CatalogSource::Repository(git.source()),
            None => CatalogSource::Archive(&package.module),
        };
        let gate = self.policy.gate(&untagged, purpose, denials(mirror, source, None)).await?;

        // A call that is being added gets what its ref points to now, not its earlier commit.
        let (pinned, earlier) =
            if purpose == Purpose::Add { (None, commit) } else { (commit, None) };

        let release = match &named {
            Release::Git(open) if gate.check(&untagged).is_ok() => {
                let may_be_denied = gate.depends_on_tags(&untagged);
                let search =
                    TagSearch { resolver: self, gate: &gate, open, commit: pinned, may_be_denied };
                self.identify_release(call, git.as_ref(), search, purpose).await?
            }
            Release::Git(_) | Release::Archive(_) | Release::Provider(..) | Release::Module(..) => {
                named.clone()
            }
        };

        let date = self.moving_tag_date(git.as_ref(), &release, earlier);
        Box::pin(gate.admit(release.clone(), purpose, date)).await
    }

    /// The release that a git ref stands for. The repository is asked for its tags only if a denial
    /// or the minimum age depends on them.
    async fn identify_release(
        &self,
        call: &UnresolvedCall,
        git: Option<&GitModule>,
        search: TagSearch<'_>,
        purpose: Purpose,
    ) -> Result<Release, Diagnostic> {
        let named = search.open;
        let may_be_too_new = named.git_ref().kind() == RefKind::MovingTag
            && purpose.checks_age()
            && self.policy.can_hold_back();

        if named.tags.is_none() && (search.may_be_denied || may_be_too_new) {
            return search.find(call, git).await;
        }

        if search.may_be_denied
            && let Some(git) = git
        {
            let is_denied = |release: &Release| search.gate.check(release).is_err();
            return Ok(self.tag_or_branch(git, named, search.commit, is_denied).await);
        }
        Ok(Release::Git(named.clone()))
    }

    /// The date of the release that a moving tag points to, unless that is the `known` commit. A tag
    /// or a commit that the configuration names may have any age.
    async fn moving_tag_date(
        &self,
        git: Option<&GitModule>,
        release: &Release,
        known: Option<&CommitId>,
    ) -> Result<ReleaseDate, Diagnostic> {
        let (Some(git), Release::Git(release)) = (git, release) else {
            return Ok(ReleaseDate::Undated);
        };
        let tag = match release.tags.iter().flatten().next() {
            Some(tag) if release.is_behind_moving_tag() => tag,
            _ => return Ok(ReleaseDate::Undated),
        };
        if self.refs.get(self, git).await?.tag_commit(tag).as_ref() == known {
            return Ok(ReleaseDate::Undated);
        }

        let date = self.refs.tag_date(self, git, tag, iter::empty()).await?;
        Ok(date.map_or(ReleaseDate::Undated, ReleaseDate::Known))
    }
}

/// Asks `mirror`, if the module has one.
async fn denials(
    mirror: Option<&dyn ModuleMirror>,
    source: CatalogSource<'_>,
    version: Option<&ModuleVersion>,
) -> Result<MirrorDenials, Diagnostic> {
    match mirror {
        Some(mirror) => mirror.denials(source, version).await,
        None => Ok(MirrorDenials::default()),
    }
}

/// Like [`denials`], for no module in particular.
async fn rules(mirror: Option<&dyn ModuleMirror>) -> Result<MirrorDenials, Diagnostic> {
    match mirror {
        Some(mirror) => mirror.rules().await,
        None => Ok(MirrorDenials::default()),
    }
}
