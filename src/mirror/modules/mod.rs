//! `mirror` for modules: puts whole trees of modules, from addresses and root
//! modules, into a mirror.
//!
//! All trees are walked together, level by level: open calls are resolved, each package is added to
//! the mirror once, and the calls in it are open next. At the end, this writes the files that the
//! far side needs, which is where the mirror will be used.

mod client_config;
mod expected;
mod fix;
mod import;
mod import_checks;
mod mirror;
mod mirror_hosts;
mod mirror_tree;
mod remote;
mod request;
mod requirements;
mod rules;
mod writer;

pub(crate) use client_config::{ClientConfigDiff, check_client_config, write_client_config};
pub(crate) use fix::fix_modules;
pub(crate) use import::{ImportRequest, import_modules};
pub(crate) use mirror::mirror_modules;
pub(crate) use request::{Dependencies, MirrorModulesRequest, ModuleMirrorRequirement};
pub(crate) use requirements::{requirements_from_mirrored_modules, requirements_from_modules};
