//! The versions of a module in a git repository: its tags, or the commits of a branch.

use std::sync::Arc;

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{Getter, ModuleSource, SourceAuthor, short_repository};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::CommitId;
use provender_foundation::secret::redact_url;
use provender_foundation::task::SingleFlightCache;
use provender_foundation::version::VersionTag;
use provender_protocols::git::{GitSource, Refs};
use provender_protocols::http::SpecifiedBy;

use crate::module::mirror::CatalogSource;
use crate::module::resolve::resolver::ModuleResolver;

/// The git source of a module call.
#[derive(Debug, Clone)]
pub struct GitModule(GitSource);

impl GitModule {
    /// Returns `None` if the source is not a git source, or cannot be installed.
    pub fn from_call(call: &UnresolvedCall) -> Option<Self> {
        let ModuleSource::Remote(module) = &call.source else { return None };

        // A downloaded module may not name a repository on this machine, because it could read
        // private files that way (promise 5).
        if module.getter() != Getter::Git
            || (module.is_local_path() && call.origin != SourceAuthor::FirstParty)
        {
            return None;
        }

        let mut source = GitSource::parse(module.url()).ok()?;
        source.specified_by = call.origin.into();
        Some(Self(source))
    }

    /// The `ref` of the source, or `HEAD` if it has none.
    pub fn reference(&self) -> &str {
        self.0.reference.as_deref().unwrap_or("HEAD")
    }

    /// The commit, if the source's `ref` is a full commit id.
    pub fn pinned_commit(&self) -> Option<CommitId> {
        self.0.commit()
    }

    /// The newest commit, if the source's `ref` is a branch.
    pub fn branch_head(&self, refs: &Refs) -> Option<CommitId> {
        refs.branch_head(self.reference())
    }

    /// The tags with the same pattern as `tag`, and their commits, newest first. The list is empty
    /// if `tag` does not exist, or if the source pins a commit that `tag` does not point to.
    pub fn matching_tags(&self, tag: &VersionTag, refs: &Refs) -> Vec<(VersionTag, CommitId)> {
        let mut tag = tag.clone();
        if let Some(pinned) = self.pinned_commit() {
            // The tag of a pinned commit comes from a comment in the configuration, which often
            // adds or omits the `v`.
            let is_pinned = |name: &String| refs.tag_commit(name).as_ref() == Some(&pinned);
            let written = tag.to_string();
            let bare = written.trim_start_matches('v');
            let name =
                [written.clone(), format!("v{bare}"), bare.to_owned()].into_iter().find(is_pinned);

            let Some(named) = name.as_deref().and_then(VersionTag::parse) else {
                return Vec::new();
            };
            tag = named;
        }

        let tags = tag.matching(&refs.tag_names()).into_iter();
        tags.filter_map(|tag| refs.tag_commit(&tag.to_string()).map(|commit| (tag, commit)))
            .collect()
    }
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct RefsKey {
    url: String,
    /// Who named the repository, which decides whether the user's logins are sent.
    specified_by: SpecifiedBy,
    /// The memory address of the mirror that is asked, and whether it has to peel the tags.
    mirror: Option<(usize, bool)>,
}

/// Lists the branches and tags of each repository once.
#[derive(Debug, Default)]
pub struct RefsCache(SingleFlightCache<RefsKey, Result<Arc<Refs>, Diagnostic>>);

impl RefsCache {
    /// The branches and tags of a module's repository, from the resolver's mirror if it has one and
    /// the repository does not bypass it.
    ///
    /// Fails if a rule denies the source, or git or the mirror cannot list the refs. Later calls
    /// return the same error.
    pub async fn get(
        &self,
        resolver: &ModuleResolver,
        GitModule(source): &GitModule,
    ) -> Result<Arc<Refs>, Diagnostic> {
        resolver.policy.rules.check_source(&source.url)?;

        let bypasses_mirror = source.is_local()
            || resolver.direct.has_source(&source.url)
            || resolver.falls_back(CatalogSource::Repository(source)).await?;
        let mirror = if bypasses_mirror { None } else { resolver.mirror.as_ref() };
        let key = RefsKey {
            url: source.url_with_user(),
            specified_by: source.specified_by,
            mirror: mirror.map(|mirror| (Arc::as_ptr(mirror).addr(), source.commit().is_some())),
        };

        let list = async || {
            let refs = match mirror {
                Some(mirror) => mirror.refs(source, &resolver.downloader).await.map(Arc::new),
                None => resolver.downloader.git.list_refs(source).await.map_err(Diagnostic::from),
            };

            let name = short_repository(&redact_url(&source.url).to_string());
            let message = format!("cannot list the tags and branches of `{name}`");
            refs.map_err(|error| error.context(message))
        };

        Result::clone(&*self.0.get_or_init(key, list).await)
    }
}
