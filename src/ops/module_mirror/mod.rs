//! `mirror` for modules: puts whole trees of modules, from addresses and root
//! modules, into a mirror.
//!
//! All trees are walked together, level by level: open calls are resolved, each package is added to
//! the mirror once, and the calls in it are open next. At the end, this writes the files that the
//! far side needs, which is where the mirror will be used.

mod disk_evidence;
mod expected;
mod far_side;
mod fix;
mod import;
mod mirror;
mod mirror_hosts;
mod mirror_tree;
mod packages;
mod remote;
mod request;
mod rules;
mod wishes;

pub use far_side::write_client_config;
pub(in crate::ops) use far_side::{ClientConfigDiff, check_client_config};
pub use fix::fix_modules;
pub use import::{ImportRequest, KnownModules, import_modules};
pub use mirror::mirror_modules;
pub use request::{Dependencies, MirrorModulesRequest, ModuleMirrorRequirement};
pub use wishes::{MirroredModules, requirements_from_mirrored_modules, requirements_from_modules};
