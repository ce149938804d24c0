//! Applies the rules for tags to a call that pins a commit.
//!
//! The repository says which tags the commit has. The comment after the source stands in if the
//! repository cannot be asked, or if it has lost the tag, as a bad release often does.

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{ModuleSource, commit_prefix};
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
        matches!(&call.source, ModuleSource::Remote(module) if self.policy.rules.depends_on_tags(module))
    }

    /// Applies the rules to the tags of the commit that `call` pins. Makes a request only if
    /// [`Self::needs_pin_check`] holds.
    ///
    /// Fails if the commit is denied.
    pub async fn check_pin(&self, call: &UnresolvedCall) -> Result<(), Diagnostic> {
        let ModuleSource::Remote(module) = &call.source else { return Ok(()) };
        let rules = &self.policy.rules;
        if !rules.depends_on_tags(module) {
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
                    return rules.check_commit(module, tags);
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
        rules.check_commit(module, commented.iter().map(ToString::to_string).collect())?;
        rules.check_commit(module, Vec::new())
    }
}

/// The tags by which the commit of `reference` is judged.
///
/// One commit may be a release of several modules. If the comment names one of its tags, only those
/// of that module count. A moving tag such as `v2` does not count beside `v2.5.0`.
pub fn tags_of_commit(refs: &Refs, reference: &str, commented: &[VersionTag]) -> Vec<String> {
    if refs.tag_commit(reference).is_some() {
        return vec![reference.to_owned()];
    }

    let prefix = commit_prefix(reference).unwrap_or(reference).to_ascii_lowercase();
    let mut tags: Vec<_> = version_tags(refs.tags_at(&prefix)).collect();

    let module_name = |tag: &VersionTag| tag.prefix().trim_end_matches(['v', 'V']).to_owned();
    let is_commented = |tag: &&VersionTag| {
        let is_same = |word: &VersionTag| {
            word.version() == tag.version() && module_name(word) == module_name(tag)
        };
        commented.iter().any(is_same)
    };
    if let Some(name) = tags.iter().find(is_commented).map(module_name) {
        tags.retain(|tag| module_name(tag) == name);
    }

    let precision = |tag: &VersionTag| tag.version().segment_count().min(3);
    let highest = tags.iter().map(precision).max();
    tags.iter().filter(|tag| Some(precision(tag)) == highest).map(ToString::to_string).collect()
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
