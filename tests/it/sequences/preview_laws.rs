//! What the preview of `install` promises.

use super::checkout::{Checkout, Snapshot, Transcript};
use super::laws::Transition;
use super::step::Root;

/// The preview before an `install`, and what each of the two has done.
pub(super) struct Preview {
    check: Transcript,
    has_written: bool,
    /// Whether `install` has succeeded without a change.
    was_up_to_date: bool,
}

impl Preview {
    /// Runs the command line `install`, first with `--check`. Also returns its real run.
    pub(super) fn before(checkout: &Checkout, root: Root, install: &str) -> (Self, Transcript) {
        let before = checkout.snapshot(root);
        // With the cache, the real run would never have to download a module.
        let check = checkout.provender(root, &format!("{install} --check --no-cache"));
        let has_written = checkout.snapshot(root) != before;

        let real = checkout.provender(root, install);
        let was_up_to_date = real.is_success()
            && !real.stdout_contains("installed")
            && without_records(checkout.snapshot(root)) == without_records(before);

        (Self { check, has_written, was_up_to_date }, real)
    }
}

/// `install` may record a module that it keeps, which only saves time later.
fn without_records(mut files: Snapshot) -> Snapshot {
    files.retain(|path, _| !path.starts_with(".terraform/modules/.provender/"));
    files
}

pub(super) fn preview_is_empty_exactly_if_install_changes_nothing(
    transition: &Transition<'_>,
) -> Result<(), String> {
    for Preview { check, has_written, was_up_to_date } in &transition.runs.previews {
        if *has_written {
            return Err(format!("the preview has changed files\n{check}"));
        }
        if check.is_success() != *was_up_to_date {
            return Err(format!("the preview disagrees with `install`\n{check}"));
        }
    }

    Ok(())
}
