//! Splits an error into its message, causes and hints, so that text and JSON show the same parts.
//!
//! JSON lists every error. Text merges the errors that have the same cause; with `-v`, it merges
//! only errors that differ in nothing but their root module.

use std::collections::{BTreeSet, HashMap};
use std::hash::Hash;
use std::path::MAIN_SEPARATOR;

use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, ErrorScope, Hint, Problem, ReasonKind, RequestFailure, Snippet,
    Suggestion, UserDisplay, hint,
};
use provender_project::exclusion_hint;

use crate::output::abbreviation::{format_list, is_verbose, omitted_roots_note, root_module_dir};
use crate::output::hints::{RunArguments, hint_text};
use crate::output::reasons::{fact_lines, headline, in_roots, package_list};

#[derive(Default)]
pub(super) struct ErrorReport {
    pub(super) message: String,
    /// The messages of the causes, outermost first. A cause that repeats the end of the previous
    /// message is left out.
    pub(super) causes: Vec<String>,
    /// The problems in a file, or the packages that have the error.
    pub(super) problems: Vec<Problem>,
    /// The line that the error is about, unless it has several `problems`.
    pub(super) snippet: Option<Snippet>,
    pub(super) hints: Vec<String>,
}

/// The key by which errors are grouped. Errors with equal keys are printed as one error.
#[derive(PartialEq, Eq, Hash)]
enum ErrorGroupKey<'e> {
    Reason(&'e ReasonKind, ErrorKind, Option<&'e RequestFailure>),
    /// A conflict, with the constraints that take part in it.
    Conflict(&'e ReasonKind, ErrorKind, BTreeSet<&'e String>),
    /// The messages of an error in one of several root modules, without its paths and locations.
    Messages(Vec<String>),
    Error(&'e Diagnostic),
}

impl<'e> ErrorGroupKey<'e> {
    fn new(error: &'e Diagnostic) -> Self {
        match error.reason() {
            Some(reason) if !is_verbose() => {
                // In one list, the constraints of different conflicts would seem to exclude each other.
                if matches!(reason.kind, ReasonKind::Contradiction(_)) {
                    let constraints = reason.facts.iter().map(|fact| &fact.subject).collect();
                    return Self::Conflict(&reason.kind, error.kind(), constraints);
                }

                let is_host = matches!(reason.kind, ReasonKind::Host(_));
                let failure = if is_host { error.request_failure() } else { None };
                Self::Reason(&reason.kind, error.kind(), failure)
            }
            Some(_) | None => Self::from_messages(error),
        }
    }

    fn from_messages(error: &'e Diagnostic) -> Self {
        let Some(root) = root_name(error) else { return Self::Error(error) };
        let dir = root_module_dir(root).map(|dir| dir.user_display().to_string());
        let without_dir = |message: String| match &dir {
            Some(dir) => remove_dir(&message, dir),
            None => message,
        };

        let error = without_root(error);
        let causes = error.chain().skip(1).map(ToString::to_string);
        let messages = std::iter::once(error.message_citing("")).chain(causes);
        Self::Messages(messages.map(without_dir).collect())
    }
}

/// The root module that `error` is about; `None` if the run has only one.
fn root_name(error: &Diagnostic) -> Option<&str> {
    if let Some(ErrorScope::Root { dir, .. }) = error.scope() { Some(dir) } else { None }
}

/// `error` without the context that names its root module.
fn without_root(error: &Diagnostic) -> &Diagnostic {
    root_name(error).and(error.chain().nth(1)).unwrap_or(error)
}

/// Groups the items that have equal keys. The groups are in order of first appearance.
pub(super) fn group_by<T: Copy, K: Eq + Hash>(items: &[T], key: impl Fn(T) -> K) -> Vec<Vec<T>> {
    let mut groups: Vec<Vec<T>> = Vec::new();
    let mut indices = HashMap::new();
    for &item in items {
        let index = *indices.entry(key(item)).or_insert(groups.len());
        match groups.get_mut(index) {
            Some(group) => group.push(item),
            None => groups.push(vec![item]),
        }
    }

    groups
}

/// A key for comparing messages: `message` with its paths relative to `dir`. A module name that
/// happens to equal `dir` is not changed.
fn remove_dir(message: &str, dir: &str) -> String {
    let mut key = format!(" {message}").replace(&format!(" in `{dir}`"), " in `.`");

    for opening in [" ", "`", "(", "\n"] {
        key = key.replace(&format!("{opening}{dir}{MAIN_SEPARATOR}"), opening);
    }
    key
}

/// Whether `errors` differ in more than their root module.
fn has_variants(errors: &[&Diagnostic]) -> bool {
    group_by(errors, ErrorGroupKey::from_messages).len() > 1
}

/// The hints of `errors`, with commands for all their root modules.
pub(super) fn hint_texts(errors: &[&Diagnostic]) -> Vec<String> {
    let mut hints = Vec::new();
    for error in errors {
        let upgrade = Suggestion::UpgradeDenied { crosses_major: false, allows_downgrade: false };
        let replacement = error.denied_package().map(|_| hint!("run ", upgrade, " to replace it"));

        for mut hint in replacement.into_iter().chain(error.hints()) {
            if let Some(ErrorScope::Roots(dirs)) = error.scope() {
                hint = hint.for_roots(dirs);
            }
            hints.push(hint.for_roots(root_name(error)));
        }
        hints.extend(assumed_root_hint(error));
    }

    // The other hints are about single packages, and would bury the command that adds them all.
    let is_not_mirrored = |error: &&Diagnostic| {
        error.reason().is_some_and(|reason| matches!(reason.kind, ReasonKind::NotMirrored(_)))
    };
    if errors.iter().all(is_not_mirrored) && has_variants(errors) {
        hints.retain(Hint::adds_to_mirror);
    }

    Hint::merge(hints).iter().map(hint_text).collect()
}

/// The hint for a configuration that cannot be read in a directory that is only assumed to be a root
/// module. Tests and examples are often not meant to be initialised where they are.
fn assumed_root_hint(error: &Diagnostic) -> Option<Hint> {
    let is_in_file =
        |cause: &Diagnostic| cause.location().is_some() || !cause.problems().is_empty();
    let is_unreadable = error.kind() == ErrorKind::Local && error.chain().any(is_in_file);

    let name = root_name(error)?;
    if !is_unreadable || !error.hints().is_empty() || !RunArguments::is_assumed_root(name) {
        return None;
    }

    exclusion_hint(name)
}

impl ErrorReport {
    pub(super) fn new(error: &Diagnostic) -> Self {
        let mut report = Self {
            message: error.to_string(),
            snippet: error.chain().find_map(Diagnostic::snippet).cloned(),
            hints: hint_texts(&[error]),
            ..Self::default()
        };

        let mut last = report.message.clone();
        for cause in error.chain().skip(1) {
            if !cause.problems().is_empty() {
                report.problems.extend_from_slice(cause.problems());
                report.snippet = None;
                continue;
            }

            let message = cause.to_string();
            if !last.ends_with(&message) {
                report.causes.push(message.clone());
            }
            last = message;
        }

        report
    }

    /// Merges `errors` into one report for each cause. If a module package has failed, the errors
    /// of further calls to that package are left out.
    pub(super) fn deduplicate<'e>(errors: impl IntoIterator<Item = &'e Diagnostic>) -> Vec<Self> {
        let (further_calls, errors): (Vec<_>, Vec<_>) =
            errors.into_iter().partition(|error| error.is_repeated());
        let errors = if errors.is_empty() { further_calls } else { errors };

        group_by(&errors, ErrorGroupKey::new).iter().map(|group| Self::for_group(group)).collect()
    }

    fn for_group(errors: &[&Diagnostic]) -> Self {
        // A check that finds a difference has done its job, so use the reason's headline instead of
        // "cannot ...".
        let report = match ErrorGroupKey::new(errors[0]) {
            ErrorGroupKey::Reason(kind, error_kind, _)
            | ErrorGroupKey::Conflict(kind, error_kind, _)
                if error_kind == ErrorKind::Difference || has_variants(errors) =>
            {
                Self::for_reason(kind, errors)
            }
            ErrorGroupKey::Reason(..)
            | ErrorGroupKey::Conflict(..)
            | ErrorGroupKey::Messages(_)
            | ErrorGroupKey::Error(_) => Self::for_roots(errors),
        };
        Self { hints: hint_texts(errors), ..report }
    }

    /// The report of errors with a reason of the same `kind`, without hints.
    fn for_reason(kind: &ReasonKind, errors: &[&Diagnostic]) -> Self {
        let with_roots: Vec<_> = errors.iter().map(|error| (*error, root_name(error))).collect();
        let message = headline(kind) + &in_roots(with_roots.iter().filter_map(|(_, root)| *root));
        let first = Self::new(without_root(errors[0]));

        let (lines, mut report) = match kind {
            ReasonKind::Host(_) => (vec![package_list(errors)], first),
            ReasonKind::Module { .. } => (Vec::new(), first),
            ReasonKind::NotMirrored(_) => (fact_lines(&with_roots), Self::default()),
            ReasonKind::OutdatedLocks
            | ReasonKind::Downgrade
            | ReasonKind::NotInstalled
            | ReasonKind::ChangedModule
            | ReasonKind::Denied
            | ReasonKind::Contradiction(_)
            | ReasonKind::MissingPlatform => {
                let is_shared =
                    errors.iter().all(|error| Self::new(error).problems == first.problems);
                let problems = if is_shared { first.problems } else { Vec::new() };
                (fact_lines(&with_roots), Self { problems, ..Self::default() })
            }
        };

        let lines = lines.into_iter().map(|message| Problem { message, snippet: None });
        report.problems.splice(..0, lines);
        Self { message, ..report }
    }

    /// The report of errors that differ only in their root module.
    fn for_roots(errors: &[&Diagnostic]) -> Self {
        let mut report = Self::new(errors[0]);
        let roots: BTreeSet<_> = errors.iter().copied().filter_map(root_name).collect();
        let (Some(ErrorScope::Root { verb, .. }), 2..) = (errors[0].scope(), roots.len()) else {
            return report;
        };

        let names: Vec<_> = roots.iter().map(|root| format!("`{root}`")).collect();
        report.message = format!(
            "cannot {verb} the root modules {}{}",
            format_list(&names),
            omitted_roots_note(names.len())
        );
        report.snippet = None;

        // Root modules may share the file that has the error.
        let locations = errors.iter().filter_map(|error| without_root(error).location());
        let locations: BTreeSet<_> = locations.map(ToString::to_string).collect();
        if !locations.is_empty()
            && let Some(first) = report.causes.first_mut()
        {
            *first =
                without_root(errors[0]).message_citing(&format_list(&Vec::from_iter(locations)));
        }

        report
    }
}

#[cfg(test)]
mod tests {
    use provender_foundation::diagnostic::{Location, LocationStyle, Problems};

    use super::*;

    #[test]
    fn repeated_causes_are_omitted_and_problems_are_listed_separately() {
        let inner = ErrorKind::Verification.error("the signature is by another key");
        let inner = inner.caused_by(&Problems::from_messages(&["a", "b"]));

        let report =
            ErrorReport::new(&inner.context("cannot mirror it: the signature is by another key"));

        assert!(report.causes.is_empty());
        assert!(report.problems.iter().map(|problem| &problem.message).eq(["a", "b"]));
    }

    #[cfg(unix)]
    #[test]
    fn messages_are_compared_without_the_directory_of_their_root_module() {
        for (in_a, in_b, is_same) in [
            ("cannot read `a/data/x`", "cannot read `b/data/x`", true),
            ("the configuration in `a` is invalid", "the configuration in `b` is invalid", true),
            ("module `a` is not locked", "module `a` is not locked", true),
            ("module `a` is not locked", "module `b` is not locked", false),
        ] {
            assert_eq!(remove_dir(in_a, "a") == remove_dir(in_b, "b"), is_same, "{in_b}");
        }
    }

    #[test]
    fn root_modules_share_a_report_with_all_their_locations() {
        let error = |dir: &str| {
            let location = Location::new(format!("{dir}/main.tf"), 3);
            let error =
                ErrorKind::Local.error("no module").citing(&location, LocationStyle::Parentheses);
            error.hint(hint!("run ", Suggestion::Install)).in_root("lock", Some(dir))
        };

        assert_eq!(ErrorReport::new(&error("a")).hints, ["run `provender install --root a`"]);

        let reports = ErrorReport::deduplicate(&[error("a"), error("b")]);
        assert_eq!(reports.len(), 1);
        assert_eq!(reports[0].message, "cannot lock the root modules `a`, `b`");
        assert_eq!(reports[0].causes, ["no module (a/main.tf:3, b/main.tf:3)"]);
        assert_eq!(reports[0].hints, ["run `provender install --root a --root b`"]);
    }

    #[test]
    fn failures_of_a_host_share_a_report_only_for_the_same_server_and_status() {
        let error = |message: &str, server: &str, status| {
            let failure = RequestFailure { server: server.to_owned(), status, is_transient: true };
            let error = ErrorKind::Remote.error(message).with_request_failure(failure);
            error.context("cannot lock").with_reason(ReasonKind::Host("r.test".to_owned()).with([]))
        };

        for (server, status, count) in
            [("r.test", None, 1), ("r.test", Some(503), 2), ("cdn.test", None, 2)]
        {
            let errors = [error("first", "r.test", None), error("second", server, status)];
            assert_eq!(ErrorReport::deduplicate(&errors).len(), count, "{server} {status:?}");
        }
    }
}
