//! The versions of a module in a git repository, which are the repository's tags.

use crate::address::{ModuleSource, join_subdir};
use crate::configuration::UnresolvedCall;
use crate::diagnostic::Diagnostic;
use crate::git::{GitSource, TAG_PREFIX};
use crate::http::{SingleFlightCache, SpecifiedBy};
use crate::module::resolver::ModuleResolver;
use crate::secret::redact_url;
use crate::version::VersionTag;

/// A git source whose `ref` looks like a version.
#[derive(Debug, Clone)]
pub(crate) struct TaggedSource {
    /// `git::URL//DIR`, without the ref and without secrets.
    pub address: String,
    pub tag: VersionTag,
    repository: GitSource,
}

impl TaggedSource {
    /// `None` for other sources, and for those that cannot be installed.
    pub(crate) fn from_call(call: &UnresolvedCall) -> Option<Self> {
        let ModuleSource::Remote(module) = &call.source else { return None };
        // Promise 5: a downloaded module may not name a repository on this machine.
        if module.getter() != "git" || (module.is_local_path() && !call.is_first_party) {
            return None;
        }
        let mut repository = GitSource::parse(module.url()).ok()?;
        repository.specified_by =
            if call.is_user_named { SpecifiedBy::User } else { SpecifiedBy::ThirdParty };
        let tag = VersionTag::parse(repository.reference.as_ref()?)?;
        let address =
            redact_url(&join_subdir(&format!("git::{}", repository.url), module.subdir()));
        Some(Self { address, tag, repository })
    }
}

/// Lists the tags of each repository once. The key has the URL, and whether the user's logins apply.
#[derive(Debug, Default)]
pub(crate) struct TagCache(SingleFlightCache<(String, bool), Result<Vec<String>, Diagnostic>>);

impl TagCache {
    /// The tags with the same pattern as that of `source`, newest first; none if its ref is not a
    /// tag.
    pub(crate) async fn matching_tags(
        &self,
        resolver: &ModuleResolver,
        source: &TaggedSource,
    ) -> Result<Vec<VersionTag>, Diagnostic> {
        let repository = &source.repository;
        let key = (repository.url_with_user(), repository.specified_by == SpecifiedBy::User);
        match &*self.0.get_or_init(key, || list_tags(resolver, repository)).await {
            Ok(names) => Ok(source.tag.matching(names)),
            Err(error) => {
                let url = redact_url(&repository.url);
                Err(error.clone().context(format!("cannot list the tags of `{url}`")))
            }
        }
    }
}

async fn list_tags(
    resolver: &ModuleResolver,
    repository: &GitSource,
) -> Result<Vec<String>, Diagnostic> {
    let names = if let Some(mirror) = resolver.mirror.as_ref().filter(|_| !repository.is_local()) {
        mirror.ref_names(repository, &resolver.getter).await?
    } else {
        let refs = resolver.getter.git.list_refs(repository).await?;
        refs.objects().map(|(name, _)| name.to_owned()).collect()
    };
    Ok(names.iter().filter_map(|it| it.strip_prefix(TAG_PREFIX)).map(str::to_owned).collect())
}
