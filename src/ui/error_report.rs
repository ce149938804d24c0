//! Splits an error into its parts, so that text and JSON show the same.

use std::collections::HashMap;

use crate::failure::{Classify, Scope};
use crate::ops::{OpError, for_all_roots};
use crate::ui::hints::useful;
use crate::ui::words::listed;

pub(super) struct ErrorReport {
    pub(super) message: String,
    /// Outermost first. A cause that repeats the end of the previous message is left out.
    pub(super) causes: Vec<String>,
    /// The problems in a file, if the error is about several places in it.
    pub(super) problems: Vec<String>,
    pub(super) hints: Vec<String>,
    /// Set if service discovery of a host failed: the index of the first cause that is shared by
    /// all requests to this host.
    pub(super) of_host: Option<usize>,
}

/// The root modules of a run that have the same error.
struct Affected {
    verb: &'static str,
    /// In backticks.
    roots: Vec<String>,
    /// Where their configurations have what the error is about.
    places: Vec<String>,
    /// For all of them together.
    hints: Vec<String>,
}

impl Affected {
    /// The root module that `error` is about, and the reason, which is equal for all root modules
    /// that have the error; `None` if the run has only one.
    fn by(error: &OpError) -> Option<(Self, Vec<String>)> {
        let OpError::InRoot { verb, root, source } = error else {
            return None;
        };
        let place = source.place().map(ToString::to_string);
        let ErrorReport { message, causes, problems, .. } = ErrorReport::of(&**source);
        let reason = [vec![message], causes, problems].concat().into_iter();
        let reason = reason.map(|text| match &place {
            Some(place) => text.replace(place, ""),
            None => text,
        });
        let reason = reason.collect();
        let places = place.into_iter().collect();
        let hints = source.hints().iter().map(|hint| for_all_roots(&hint.to_string())).collect();
        Some((Self { verb, roots: vec![format!("`{root}`")], places, hints }, reason))
    }
}

impl ErrorReport {
    pub(super) fn of(error: &dyn Classify) -> Self {
        let mut report = Self {
            message: error.to_string(),
            causes: Vec::new(),
            problems: Vec::new(),
            hints: useful(error.hints().iter().map(ToString::to_string).collect()),
            of_host: None,
        };
        let mut last = report.message.clone();
        for cause in error.to_diagnostic().chain().skip(1) {
            if !cause.problems().is_empty() {
                report.problems.extend_from_slice(cause.problems());
                continue;
            }
            if cause.scope() == Some(&Scope::Host) {
                // The previous cause already names the host.
                report.of_host = report.causes.len().checked_sub(1);
            }
            let message = cause.to_string();
            if !last.ends_with(&message) {
                report.causes.push(message.clone());
            }
            last = message;
        }
        report
    }

    /// One report for each error. What several root modules have in common is reported once, with
    /// their names.
    pub(super) fn distinct<'e>(errors: impl IntoIterator<Item = &'e OpError>) -> Vec<Self> {
        let mut reports: Vec<(Self, Option<Affected>)> = Vec::new();
        let mut known = HashMap::new();
        for error in errors {
            let Some((affected, reason)) = Affected::by(error) else {
                reports.push((Self::of(error), None));
                continue;
            };
            let number = *known.entry(reason).or_insert(reports.len());
            match reports.get_mut(number) {
                Some((_, Some(all))) => {
                    all.roots.extend(affected.roots);
                    all.places.extend(affected.places);
                }
                Some((_, None)) | None => reports.push((Self::of(error), Some(affected))),
            }
        }
        reports.into_iter().map(|(report, affected)| report.about(affected)).collect()
    }

    /// Names the root modules, if there are several.
    fn about(mut self, affected: Option<Affected>) -> Self {
        if let Some(Affected { verb, roots, places, hints }) =
            affected.filter(|it| it.roots.len() > 1)
        {
            self.hints = useful(hints);
            self.message = format!("cannot {verb} the root modules {}", listed(&roots));
            if let (Some(place), Some(cause)) = (places.first(), self.causes.first_mut()) {
                *cause = cause.replace(place, &listed(&places));
            }
        }
        self
    }

    /// Groups errors with the same failed host, in order of first appearance.
    pub(super) fn grouped(reports: Vec<Self>) -> Vec<Vec<Self>> {
        let mut groups: Vec<Vec<Self>> = Vec::new();
        let mut places = HashMap::new();
        for report in reports {
            let mut place = groups.len();
            if let Some(start) = report.of_host {
                let causes = report.causes[start..].to_vec();
                place = *places.entry(causes).or_insert(place);
            }
            match groups.get_mut(place) {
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
        for cause in self.causes.drain(..self.of_host.unwrap_or_default()) {
            self.message.extend([": ", &cause]);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::failure::{Classification, ExitCode, Problems};

    #[derive(Debug, thiserror::Error)]
    #[error("cannot mirror it: {0}")]
    struct Outer(#[source] Inner);

    #[derive(Debug, thiserror::Error)]
    #[error("the signature is by another key")]
    struct Inner(#[source] Problems);

    impl Classify for Outer {
        fn classify(&self) -> Classification {
            ExitCode::Verification.into()
        }
    }

    #[test]
    fn causes_that_repeat_the_message_are_left_out_and_problems_stand_apart() {
        let report = ErrorReport::of(&Outer(Inner(Problems::of(&["a", "b"]))));
        assert!(report.causes.is_empty());
        assert_eq!(report.problems, ["a", "b"]);
    }
}
