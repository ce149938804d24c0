//! `upgrade --from`: a *promotion* gives a root module the versions that another one, its *partner*,
//! has locked. So production gets what was tested, and not what was released since.
//!
//! It is an ordinary upgrade with other targets and one more check. Take `--from qa --root prod`,
//! where `qa/db` has locked the module `vpc` at 1.9.0 and `prod/db` at 1.2.0:
//!
//! 1. [`PromotionSource::read`] reads the lock files below `qa`, and makes `qa/db` the [`Partner`]
//!    of `prod/db`.
//! 2. The planner resolves `prod/db`. [`select_for_promotion`] selects `vpc`, because the partner
//!    has that package.
//! 3. Once the releases of `vpc` are listed, [`Partner::set_target`] decides its [`Promotion`]: it
//!    takes 1.9.0, which becomes its target. If it had 2.0.0, it would keep that, with a warning.
//!    Providers get their targets in the same way.
//! 4. The planner chooses 1.9.0, edits the constraint in memory, and resolves `prod/db` again. Steps
//!    2 and 3 then repeat, because `vpc` 1.9.0 may add dependencies.
//! 5. Before anything is written, `find_untested_module` compares each module with the partner's
//!    entry. If the files of 1.9.0 have changed since `qa/db` locked them, `vpc` is given up: the next
//!    plan leaves it at 1.2.0, and the command fails. Providers are verified against the hashes of
//!    `promoted_providers` when they are downloaded, which a dry run leaves out.

mod decision;
mod partner;
mod source;
#[cfg(test)]
mod tests;
mod verify;

pub(super) use decision::{Promotion, select_for_promotion};
pub(super) use partner::Partner;
pub use source::KeptVersions;
pub(crate) use source::PromotionSource;
pub(super) use verify::UntestedModule;
