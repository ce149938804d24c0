use super::*;
use crate::candidates::testing::{choose, downloaded, own, provider};

/// The chosen version, and then each edit.
fn describe(choice: &UpgradeChoice) -> String {
    let mut parts = vec![choice.release.as_ref().map_or("none", |release| &release.name)];
    parts.extend(choice.edits.values().map(String::as_str));
    parts.join(" | ")
}

#[test]
fn choice_stays_within_the_target_and_is_final() {
    use UpgradeTarget::{Compatible, Exactly, Newest};
    for (current, text, target, expected) in [
        ("1.0.0", "1.0.0", Compatible, "1.10.0 | 1.10.0"),
        ("1.0.0", "~> 1.0", Newest, "2.1.0 | ~> 2.1"),
        ("1.0.0", ">= 1.0", Compatible, "1.10.0"),
        ("1.10.0", "~> 1.0", Compatible, "1.10.0"),
        ("1.0.0", "< 1.5", Compatible, "1.2.0"),
        ("1.0.0", "< 1.5", Newest, "2.1.0 | < 2.2"),
        ("2.0.0", "2.0.0", Exactly("1.2.0".parse().unwrap()), "1.2.0 | 1.2.0"),
        // Stale lock entries.
        ("1.0.0", ">= 1.2", Compatible, "1.10.0"),
        ("0.3.0", ">= 1.2", Compatible, "1.10.0"),
        ("2.0.0", "~> 1.2", Compatible, "1.10.0 | ~> 1.10"),
        ("1.10.0", "!= 1.10.0", Compatible, "1.9.0"),
        // A withdrawn version.
        ("1.11.0", "~> 1.0", Compatible, "1.11.0"),
        // Below 1.0.
        ("0.3.0", ">= 0.3", Compatible, "0.3.4"),
        ("0.3.0", "~> 0.3.0", Compatible, "0.3.4 | ~> 0.3.4"),
        // Prereleases.
        ("3.0.0-rc1", "3.0.0-rc1", Compatible, "3.0.0-rc2 | 3.0.0-rc2"),
        ("1.2.0-rc1", "1.2.0-rc1", Compatible, "1.10.0 | 1.10.0"),
    ] {
        let run = |current: &str, text: &str| {
            choose([Dependency {
                target: target.clone(),
                ..provider(current, vec![own("a", text)])
            }])
        };

        let [first] = run(current, text);
        assert_eq!(describe(&first), expected, "{current} with `{text}`");

        let version = &first.release.as_ref().unwrap().name;
        let [second] = run(version, first.edits.values().next().map_or(text, String::as_str));
        assert_eq!(&describe(&second), version, "{current} with `{text}`, again");
    }
}

#[test]
fn unselected_dependency_moves_only_if_needed() {
    for (selection, written, required, expected) in [
        (Selection::IfNeeded, "~> 1.0", ">= 1.0", "1.0.0"),
        (Selection::IfNeeded, "~> 1.0", ">= 1.2", "1.10.0"),
        (Selection::IfNeeded, "1.0.0", ">= 1.2", "none"),
        (Selection::Excepted, "~> 1.0", ">= 1.2", "none"),
        (Selection::Selected, ">= 1.0", ">= 2.0", "none"),
    ] {
        let constraints = vec![own("a", written), downloaded("m", required)];
        let [choice] = choose([Dependency { selection, ..provider("1.0.0", constraints) }]);
        assert_eq!(describe(&choice), expected, "{selection:?}, `{written}`, `{required}`");
    }
}

#[test]
fn shared_constraint_moves_as_far_as_all_users_accept() {
    for (shared, expected) in [
        ("1.0.0", ["1.2.0 | 1.2.0", "1.2.0 | 1.2.0"]),
        ("~> 1.0", ["1.10.0 | ~> 1.2", "1.2.0 | ~> 1.2"]),
        (">= 1.0", ["1.10.0", "1.2.0"]),
    ] {
        let free = provider("1.0.0", vec![own("shared", shared)]);
        let limited = provider("1.0.0", vec![own("shared", shared), downloaded("m", "< 1.5")]);

        let choices = choose([free, limited]);
        assert_eq!(choices.each_ref().map(describe), expected, "{shared}");
        assert_eq!(choices[1].held_back().unwrap().blocker.reason(), "m: < 1.5");
    }
}

#[test]
fn choice_aligns_pins_after_interrupted_upgrade() {
    let [choice] = choose([provider("1.0.0", vec![own("a", "1.10.0"), own("b", "1.0.0")])]);
    assert_eq!(describe(&choice), "1.10.0 | 1.10.0");
}

#[test]
fn constraint_of_a_called_module_changes_only_where_it_excludes_the_release() {
    let named = UpgradeTarget::Exactly("1.9.0".parse().unwrap());

    for (text, target, expected) in [
        ("~> 1.0", UpgradeTarget::Compatible, "1.10.0"),
        ("~> 1.0", named.clone(), "1.9.0"),
        ("~> 1.0, < 1.5", named, "1.9.0 | ~> 1.0, < 1.10"),
        ("~> 1.0", UpgradeTarget::Newest, "2.1.0 | ~> 2.1"),
        ("~> 1.0.0", UpgradeTarget::Compatible, "1.10.0 | ~> 1.10.0"),
        ("1.0.0", UpgradeTarget::Compatible, "1.10.0 | 1.10.0"),
    ] {
        let mut constraint = own("a", text);
        constraint.access = Editability::EditableIfNeeded(constraint.spans().unwrap().clone());

        let [choice] = choose([Dependency { target, ..provider("1.0.0", vec![constraint]) }]);
        assert_eq!(describe(&choice), expected, "{text}");
    }
}
