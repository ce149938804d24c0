//! Applies the rules for tags to a call that pins a commit.
//!
//! The repository says which tags the commit has. The comment after the source stands in if the
//! repository cannot be asked, or if it has lost the tag, as a bad release often does.

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{
    GitRelease, ModuleSource, Release, commit_prefix, release_tags,
};
use provender_foundation::diagnostic::{Diagnostic, Location, with_causes};
use provender_foundation::fs::read_capped;
use provender_foundation::hcl::{ArgumentSpans, MAX_CONFIG_BYTES};
use provender_foundation::task::run_blocking;
use provender_foundation::version::VersionTag;
use provender_protocols::git::Refs;

use crate::module::resolve::resolver::ModuleResolver;
use crate::module::resolve::tags::{GitModule, RefsCache};

impl ModuleResolver {
    /// Whether `call` pins a commit in a repository that has rules for single tags.
    pub fn needs_pin_check(&self, call: &UnresolvedCall) -> bool {
        matches!(&call.source, ModuleSource::Remote(module) if self.policy.rules.depends_on_tags(&Release::from_remote(module)))
    }

    /// Applies the rules to the tags of the commit that `call` pins. Makes a request only if
    /// [`Self::needs_pin_check`] holds.
    ///
    /// Fails if the commit is denied.
    pub async fn check_pin(&self, call: &UnresolvedCall) -> Result<(), Diagnostic> {
        let ModuleSource::Remote(module) = &call.source else { return Ok(()) };
        let rules = &self.policy.rules;
        let Some(pin) = GitRelease::from_remote(module) else { return Ok(()) };
        let check =
            |tags| Ok(rules.check(&Release::Git(GitRelease { tags: Some(tags), ..pin.clone() }))?);
        if !self.needs_pin_check(call) {
            return Ok(());
        }
        let Some(git) = GitModule::from_call(call) else { return Ok(()) };

        let location = call.location.clone();
        let reference = git.reference().to_owned();
        let mut commented = run_blocking(move || commented_tags(&location, &reference)).await;

        match Box::pin(RefsCache::default().get(self, &git)).await {
            Ok(refs) => {
                let tags = tags_of_commit(&refs, git.reference(), &commented);
                if !tags.is_empty() {
                    return check(tags);
                }

                // A tag that exists belongs to another commit, as in "a fix on top of v1.2.0".
                let listed: Vec<_> = version_tags(refs.tag_names()).collect();
                commented.retain(|tag| listed.iter().all(|other| other.version() != tag.version()));
            }
            Err(error) if commented.is_empty() => tracing::warn!(
                "cannot tell whether module `{}` pins the commit of a denied tag: {}",
                call.key,
                with_causes(&error)
            ),
            Err(error) => tracing::info!("going by the comment: {}", with_causes(&error)),
        }

        // Anybody can write a comment, so it can get a commit denied, but not allowed.
        check(commented.iter().map(ToString::to_string).collect())?;
        check(Vec::new())
    }
}

/// The [`release_tags`] of `reference` in a repository with these `refs`, which must be peeled.
pub fn tags_of_commit(refs: &Refs, reference: &str, commented: &[VersionTag]) -> Vec<String> {
    if refs.branch_head(reference).is_some() && commit_prefix(reference).is_none() {
        return Vec::new();
    }

    let commit = match refs.tag_commit(reference) {
        Some(commit) => commit.to_string(),
        None => commit_prefix(reference).unwrap_or(reference).to_ascii_lowercase(),
    };
    release_tags(reference, &refs.tags_at(&commit), commented)
}

fn version_tags(names: Vec<String>) -> impl Iterator<Item = VersionTag> {
    names.into_iter().filter_map(|name| VersionTag::parse(&name))
}

/// The tags in the comment after the source with `reference`, in the block at `location`. Blocks the
/// thread.
fn commented_tags(location: &Location, reference: &str) -> Vec<VersionTag> {
    // A call from the command line has no file.
    let Ok(bytes) = read_capped(&location.file, MAX_CONFIG_BYTES) else { return Vec::new() };
    let text = String::from_utf8_lossy(&bytes);

    let mut lines = (1..).zip(text.lines()).skip(location.line.saturating_sub(1));
    let line = lines.find(|(_, line)| line.contains(reference));
    let comment = line.and_then(|(number, _)| ArgumentSpans::scan(&text).comment(&text, number));
    let comment = comment.unwrap_or_default();

    // A bare `1.5` is more likely the version of something else.
    let is_release =
        |tag: &VersionTag| !tag.prefix().is_empty() || tag.version().segment_count() > 2;
    VersionTag::find_all(&text[comment])
        .into_iter()
        .map(|(tag, _)| tag)
        .filter(is_release)
        .collect()
}
