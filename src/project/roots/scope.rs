//! Whether a command works on providers, on modules, or on both.

/// Which kinds of dependencies to install or lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum DependencyScope {
    /// Both providers and modules.
    #[default]
    All,
    /// `--providers-only`.
    Providers,
    /// `--modules-only`.
    Modules,
}

impl DependencyScope {
    /// The scope of `--providers-only` and `--modules-only`, which exclude each other.
    pub fn from_flags(is_providers_only: bool, is_modules_only: bool) -> Self {
        match (is_providers_only, is_modules_only) {
            (true, _) => Self::Providers,
            (false, true) => Self::Modules,
            (false, false) => Self::All,
        }
    }
}
