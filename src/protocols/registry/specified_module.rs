//! A remote module source together with who specified it.
//!
//! This is not part of a registry protocol. It is defined here because the module registry client
//! is the lowest layer that returns one; `git`, `module` and `mirror` use it for all remote
//! sources.

use provender_foundation::address::RemoteModule;

use crate::http::SpecifiedBy;

/// A module source and who chose it: the user or a third party. That decides which credentials and
/// networks a download may use, so that a third party cannot get private files into a mirror
/// (promise 6).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SpecifiedModule {
    pub module: RemoteModule,
    pub specified_by: SpecifiedBy,
}

impl SpecifiedModule {
    /// The source of the whole package, without the subdirectory.
    #[must_use]
    pub fn without_subdir(&self) -> Self {
        Self { module: self.module.with_subdir(""), specified_by: self.specified_by }
    }
}
