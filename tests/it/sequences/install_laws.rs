//! What `install` promises after an edit of the configuration, in a project with two platforms.
//!
//! Few random sequences lock, edit and install in this order. So a clone repeats each edit between
//! these two commands.

use provender_test_support::fixtures::names::MODULE_LOCK;
use serde_json::json;

use super::checkout::Checkout;
use super::configuration::SHARED_FILE;
use super::fixture::SequenceFixture;
use super::laws::{Transition, succeeds};
use super::origins::release_platforms;
use super::step::{Root, Step};

/// A clone of a root module that is locked and installed, so that it passes `lock --check`.
pub(super) struct LockedClone {
    root: Root,
    checkout: Checkout,
}

impl LockedClone {
    /// `None` if `step` edits no configuration, or if the root module cannot be locked before it.
    pub(super) fn before(step: Step, fixture: &SequenceFixture<'_>) -> Option<Self> {
        let root = edited_root(step)?;
        let checkout = fixture.clone_on_new_machine(root);
        checkout
            .context
            .write("provender.hcl", format!("platforms = {}\n", json!(release_platforms())));

        let is_ready = checkout.provender(root, "lock").is_success()
            && checkout.provender(root, "install --locked").is_success();
        is_ready.then_some(Self { root, checkout })
    }
}

/// The root module that `step` edits. For the shared module, that is one of its usual callers.
fn edited_root(step: Step) -> Option<Root> {
    if let Step::AddOrRemove(root, _)
    | Step::Constrain(root, ..)
    | Step::BotEdit(root, ..)
    | Step::RenameCalls(root) = step
    {
        return Some(root);
    }

    matches!(step, Step::ConstrainShared(_)).then_some(Root::Dev)
}

/// `install` may ask for `lock` instead. These root modules give it only one reason for that: it
/// creates no module lock.
pub(super) fn check_passes_after_edit_and_install(
    transition: &Transition<'_>,
) -> Result<(), String> {
    let Some(clone) = &transition.locked_clone else { return Ok(()) };
    let checkout = &clone.checkout;
    let root = clone.root;
    checkout.copy_from(&transition.fixture.ours, root, &["main.tf", SHARED_FILE]);

    for install in ["install", "install --upgrade"] {
        let mut transcript = checkout.provender(root, install);
        if !transcript.is_success() {
            continue;
        }

        let asks_for_module_lock = transcript.stderr_contains("provender lock")
            && !checkout.path(root, MODULE_LOCK).exists();
        let flag = if asks_for_module_lock { "--providers-only" } else { "" };

        transcript.append(checkout.provender(root, &format!("lock --check {flag}")));
        succeeds("in a clone that was locked before the edit", &transcript)?;
    }

    Ok(())
}
