//! Splits an error into its parts, so that text and JSON show the same.

use std::collections::HashMap;
use std::path::{MAIN_SEPARATOR, PathBuf};

use provender_foundation::diagnostic::{
    Diagnostic, ExitCode, Hint, HintTarget, Problem, Scope, Snippet, UserDisplay,
};
use provender_packages::report::pluralize;

use crate::output::abbreviation::{format_list, root_module_dir, select_all_roots, select_roots};

pub(super) struct ErrorReport {
    pub(super) message: String,
    /// Outermost first. A cause that repeats the end of the previous message is left out.
    pub(super) causes: Vec<String>,
    /// The problems in a file, if the error has several locations in it.
    pub(super) problems: Vec<Problem>,
    /// The line that the error is about, unless it has several `problems`.
    pub(super) snippet: Option<Snippet>,
    pub(super) hints: Vec<String>,
    /// Set if service discovery of a host failed: the index of the first cause that is shared by
    /// all requests to this host.
    pub(super) host_cause_index: Option<usize>,
}

/// The root modules of a run that have the same error.
struct AffectedRoots<'e> {
    verb: &'static str,
    /// The error of the first root module, without the context that names that root module.
    cause: &'e Diagnostic,
    /// The directory of the first root module.
    dir: Option<PathBuf>,
    /// The names of the root modules.
    roots: Vec<String>,
    /// The location of the error in each root module.
    locations: Vec<String>,
}

impl<'e> AffectedRoots<'e> {
    /// The root module that `error` is about; `None` if the run has only one.
    fn from_error(error: &'e Diagnostic) -> Option<Self> {
        let (Some(Scope::Root { verb, dir }), Some(cause)) = (error.scope(), error.chain().nth(1))
        else {
            return None;
        };

        let locations = cause.location().iter().map(ToString::to_string).collect();
        Some(Self { verb, cause, dir: root_module_dir(dir), roots: vec![dir.clone()], locations })
    }

    /// The messages without locations and without the directory of the root module, which are the
    /// same for all affected root modules.
    fn reason(&self) -> Vec<String> {
        let causes = self.cause.chain().skip(1).map(ToString::to_string);
        let without_dir = |message: String| match &self.dir {
            Some(dir) => remove_dir(&message, &dir.user_display().to_string()),
            None => message,
        };

        std::iter::once(self.cause.message_citing("")).chain(causes).map(without_dir).collect()
    }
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

/// The option that the commands in the hints of `error` need.
fn root_option(error: &Diagnostic) -> Option<HintTarget> {
    match error.scope()? {
        Scope::Root { dir, .. } => Some(select_roots(vec![dir.clone()])),
        Scope::Roots(dirs) => Some(select_roots(dirs.clone())),
        Scope::AllRoots => select_all_roots(),
        Scope::Host | Scope::Package => None,
    }
}

/// The hints of `error`, with commands that select the root modules `roots`.
fn hint_texts(error: &Diagnostic, roots: Option<&HintTarget>) -> Vec<String> {
    let complete = |hint: Hint| match roots {
        Some(option) => hint.for_roots(option).to_string(),
        None => hint.to_string(),
    };

    error.hints().into_iter().map(complete).collect()
}

impl ErrorReport {
    pub(super) fn new(error: &Diagnostic) -> Self {
        let mut report = Self {
            message: error.to_string(),
            causes: Vec::new(),
            problems: Vec::new(),
            snippet: error.chain().find_map(Diagnostic::snippet).cloned(),
            hints: hint_texts(error, root_option(error).as_ref()),
            host_cause_index: None,
        };

        let mut last = report.message.clone();
        for cause in error.chain().skip(1) {
            if !cause.problems().is_empty() {
                report.problems.extend_from_slice(cause.problems());
                report.snippet = None;
                continue;
            }

            if cause.scope() == Some(&Scope::Host) {
                // The previous cause already names the host.
                report.host_cause_index = report.causes.len().checked_sub(1);
            }

            let message = cause.to_string();
            if !last.ends_with(&message) {
                report.causes.push(message.clone());
            }
            last = message;
        }

        report
    }

    /// One report for each error. An error that several root modules share is reported once, with
    /// their names. Further calls of a module package that has failed are only counted.
    pub(super) fn deduplicate<'e>(errors: impl IntoIterator<Item = &'e Diagnostic>) -> Vec<Self> {
        let (further_calls, errors): (Vec<_>, Vec<_>) = errors
            .into_iter()
            .partition(|error| error.chain().any(|cause| cause.scope() == Some(&Scope::Package)));

        let mut distinct: Vec<(&Diagnostic, Option<AffectedRoots<'_>>)> = Vec::new();
        let mut index_by_reason = HashMap::new();
        for error in errors {
            let Some(affected) = AffectedRoots::from_error(error) else {
                distinct.push((error, None));
                continue;
            };

            let index = *index_by_reason.entry(affected.reason()).or_insert(distinct.len());
            match distinct.get_mut(index) {
                Some((_, Some(all))) => {
                    all.roots.extend(affected.roots);
                    // Root modules may share the file that has the error.
                    let mut locations = affected.locations;
                    locations.retain(|location| !all.locations.contains(location));
                    all.locations.extend(locations);
                }
                Some((_, None)) | None => distinct.push((error, Some(affected))),
            }
        }

        distinct
            .into_iter()
            .map(|(error, affected)| Self::with_affected_roots(error, affected))
            .chain(Self::for_further_calls(further_calls.len()))
            .collect()
    }

    fn for_further_calls(count: usize) -> Option<Self> {
        if count == 0 {
            return None;
        }

        let calls = pluralize(count, "more module call");
        let error = ExitCode::Local.error(format!("{calls} failed for the same reason"));
        Some(Self::new(&error))
    }

    /// The report of `error`, which names the root modules if there are several.
    fn with_affected_roots(error: &Diagnostic, affected: Option<AffectedRoots<'_>>) -> Self {
        let mut report = Self::new(error);

        if let Some(AffectedRoots { verb, cause, roots, locations, .. }) = affected
            && roots.len() > 1
        {
            let names: Vec<_> = roots.iter().map(|root| format!("`{root}`")).collect();
            report.message = format!("cannot {verb} the root modules {}", format_list(&names));
            report.hints = hint_texts(error, Some(&select_roots(roots)));
            report.snippet = None;
            if !locations.is_empty()
                && let Some(first) = report.causes.first_mut()
            {
                *first = cause.message_citing(&format_list(&locations));
            }
        }

        report
    }

    /// Groups errors with the same failed host, in order of first appearance.
    pub(super) fn group_by_host(reports: Vec<Self>) -> Vec<Vec<Self>> {
        let mut groups: Vec<Vec<Self>> = Vec::new();
        let mut group_indices = HashMap::new();
        for report in reports {
            let mut index = groups.len();
            if let Some(start) = report.host_cause_index {
                let causes = report.causes[start..].to_vec();
                index = *group_indices.entry(causes).or_insert(index);
            }

            match groups.get_mut(index) {
                Some(group) => group.push(report),
                None => groups.push(vec![report]),
            }
        }

        let shared = groups.iter_mut().filter(|group| group.len() > 1);
        shared.flatten().for_each(Self::join_own_causes);
        groups
    }

    /// Moves the causes that are not shared into the message.
    fn join_own_causes(&mut self) {
        for cause in self.causes.drain(..self.host_cause_index.unwrap_or_default()) {
            self.message.extend([": ", &cause]);
        }
    }
}

#[cfg(test)]
mod tests {
    use provender_foundation::diagnostic::{Citation, Location, Problems, hint};

    use super::*;

    #[test]
    fn repeated_causes_are_omitted_and_problems_are_listed_separately() {
        let inner = ExitCode::Verification.error("the signature is by another key");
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
            let error = ExitCode::Local.error("no module").citing(&location, Citation::Parentheses);
            error.hint(hint!("run ", ["install"])).in_root("lock", Some(dir))
        };

        assert_eq!(ErrorReport::new(&error("a")).hints, ["run `provender install --root a`"]);

        let reports = ErrorReport::deduplicate(&[error("a"), error("b")]);
        assert_eq!(reports.len(), 1);
        assert_eq!(reports[0].message, "cannot lock the root modules `a`, `b`");
        assert_eq!(reports[0].causes, ["no module (a/main.tf:3, b/main.tf:3)"]);
        assert_eq!(reports[0].hints, ["run `provender install --root a --root b`"]);
    }
}
