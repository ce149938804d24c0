//! `mirror` for providers: turns wishes into a plan, and the plan into packages in the mirror. For
//! modules, see `module_mirror`.

mod already_present;
mod confirm_signer;
mod depth;
mod key_trust;
mod lock;
mod pending_index;
mod platforms;
mod prune;
mod requirements;
mod rules;
mod run;
mod unverified;
mod yank_decision;

pub(crate) use already_present::AlreadyPresent;
pub use depth::VerifyDepth;
pub(crate) use key_trust::{NewKeyPolicy, SignerFiles};
pub(crate) use lock::{lock_file, lock_mirror, pause_mirror};
pub(crate) use platforms::mirrored_platforms;
pub(crate) use prune::{PruneRequest, prune};
pub(crate) use requirements::{
    LockedHosts, MirrorStatus, read_mirror_status, requirements_from_lock_file,
    requirements_from_mirror, requirements_from_requests, requirements_from_required,
    requirements_from_root,
};
pub(crate) use run::{MirrorRequest, mirror, plan_mirror};
pub(crate) use yank_decision::{
    KnownVersions, RuleFailures, YankDecision, all_denied, denied_error,
};
