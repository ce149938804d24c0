//! Constraints that several root modules or calls share, because they use the same file.

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::diagnostic::UserDisplay;
use provender_project::DependencyRelease;

use crate::candidates::blocker::UpgradeBlocker;
use crate::candidates::choice::UpgradeChoice;
use crate::candidates::dependency::Editability;
use crate::candidates::files::TextSpan;

/// Moves each shared constraint to a version that all of its users accept, if there is one, and
/// keeps it from further edits.
pub(super) fn move_shared_constraints(choices: &mut [&mut UpgradeChoice]) {
    let mut spans: Vec<_> = choices.iter().map(|choice| movable_spans(choice)).collect();

    let mut users: BTreeMap<TextSpan, Vec<usize>> = BTreeMap::new();
    for (index, own) in spans.iter().enumerate() {
        for span in own {
            users.entry(span.clone()).or_default().push(index);
        }
    }
    for own in &mut spans {
        own.retain(|span| users[span].len() > 1);
    }

    for group in connected_groups(&spans, users) {
        let members: Vec<&UpgradeChoice> = group.iter().map(|index| &*choices[*index]).collect();
        let releases = common_releases(&members).unwrap_or_default();

        // All members write the same text, so each has to exclude the conflicts of the others.
        let pairs = members.iter().zip(&releases);
        let conflict = pairs.filter_map(|(member, release)| member.next_conflict(release)).min();
        let conflict = conflict.cloned();

        for (position, index) in group.into_iter().enumerate() {
            let release = releases.get(position);
            move_constraints(choices[index], &spans[index], release, conflict.as_ref());
        }
    }
}

fn movable_spans(choice: &UpgradeChoice) -> BTreeSet<TextSpan> {
    let spans = choice.constraints.iter().filter_map(|constraint| {
        let spans = constraint.spans()?;
        choice.dependency.may_rewrite(constraint).then(|| spans.version.clone())
    });
    spans.collect()
}

/// The indices of the choices with shared `spans`, so that all users of a span are in one group.
fn connected_groups(
    spans: &[BTreeSet<TextSpan>],
    mut users: BTreeMap<TextSpan, Vec<usize>>,
) -> Vec<Vec<usize>> {
    let mut remaining: BTreeSet<usize> =
        (0..spans.len()).filter(|index| !spans[*index].is_empty()).collect();

    let mut groups = Vec::new();
    while let Some(first) = remaining.pop_first() {
        let mut group = Vec::new();
        let mut queue = vec![first];
        while let Some(index) = queue.pop() {
            group.push(index);
            let linked = spans[index].iter().filter_map(|span| users.remove(span)).flatten();
            queue.extend(linked.filter(|other| remaining.remove(other)));
        }
        groups.push(group);
    }

    groups
}

/// Each member's release of the newest version that all accept. `None` if nothing can move.
fn common_releases(members: &[&UpgradeChoice]) -> Option<Vec<DependencyRelease>> {
    if !members.iter().all(|member| member.dependency.is_selected()) {
        return None;
    }

    // A member that has to leave a denied release knows the best order.
    let first = members.iter().min_by_key(|member| member.dependency.denied_release().is_none())?;
    let releases = first.acceptable(&first.constraints).find_map(|candidate| {
        let own = members.iter().map(|member| {
            let mut releases = member.dependency.releases_in_target();
            let own = releases.find(|own| own.version.total_cmp(&candidate.version).is_eq())?;
            member.accepts(own, &member.constraints).then(|| own.clone())
        });
        own.collect::<Option<Vec<DependencyRelease>>>()
    })?;

    let is_new = members.iter().zip(&releases).any(|(member, own)| !member.stays_at(own));
    is_new.then_some(releases)
}

fn move_constraints(
    choice: &mut UpgradeChoice,
    shared: &BTreeSet<TextSpan>,
    release: Option<&DependencyRelease>,
    conflict: Option<&DependencyRelease>,
) {
    for index in 0..choice.constraints.len() {
        let spans = choice.constraints[index].spans();
        let Some(spans) = spans.filter(|spans| shared.contains(&spans.version)) else { continue };

        let file = spans.version.file.user_display();
        let reason = format!("another root module or call that uses `{file}` does not take it");
        let blocker =
            UpgradeBlocker::InFile { cause: "it is shared".to_owned(), reason, remedy: None };

        if let Some(release) = release {
            choice.constraints[index].text = choice.edit(index, release, conflict);
        }
        choice.constraints[index].access = Editability::ReadOnly(blocker);
    }
}
