//! Converts Terraform's locks for OpenTofu (facts/providers 5.12).

use std::sync::Arc;

use provender_foundation::address::{ProviderAddr, Tool};

use crate::lockfile::providers::locks::{ProviderLock, ProviderLocks};

const NAMESPACE: &str = "hashicorp";

/// A lock that OpenTofu takes over from Terraform's registry for its own.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MigratedLock {
    /// The provider on Terraform's default host, which stays locked.
    pub from: ProviderAddr,
    /// Its counterpart on OpenTofu's default host, which is now locked too.
    pub to: ProviderAddr,
}

impl ProviderLocks {
    /// Locks the OpenTofu counterpart of each provider in Terraform's default host and namespace,
    /// unless it is already locked. It gets the same version and constraints, but no hashes,
    /// because its packages differ.
    ///
    /// Returns the added locks for a warning. The old locks stay until the installer removes them
    /// as unused.
    pub fn migrate_terraform_locks(&mut self) -> Vec<MigratedLock> {
        let migrated: Vec<MigratedLock> = self
            .providers
            .keys()
            .filter(|addr| addr.namespace() == NAMESPACE)
            .filter_map(|from| {
                Some(MigratedLock {
                    from: from.clone(),
                    to: from.with_default_registry(Tool::Tofu)?,
                })
            })
            .filter(|lock| !self.providers.contains_key(&lock.to))
            .collect();

        for lock in &migrated {
            let old = &self.providers[&lock.from];
            let new = ProviderLock {
                version: old.version.clone(),
                constraints: old.constraints.clone(),
                hashes: Vec::new(),
            };
            self.providers.insert(lock.to.clone(), Arc::new(new));
        }

        migrated
    }
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::Tool;

    use super::*;

    #[test]
    fn migration_is_idempotent() {
        let text = "provider \"registry.terraform.io/hashicorp/a\" {\n  version = \"1.0.0\"\n}\n";
        let mut locks = ProviderLocks::parse(text, Tool::Tofu).unwrap();

        assert_eq!(locks.migrate_terraform_locks().len(), 1);
        assert_eq!(locks.providers.len(), 2);
        assert_eq!(locks.migrate_terraform_locks(), []);
    }
}
