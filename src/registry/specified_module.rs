//! A package source together with who named it, which determines what may be used to fetch it.

use crate::address::RemoteModule;
use crate::http::SpecifiedBy;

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
