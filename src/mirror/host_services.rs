//! Records which hosts offer services besides a registry, such as `tfe.v2`. The settings for
//! clients depend on that, and a server behind an air gap cannot ask the hosts.

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::Diagnostic;

use crate::{Catalog, Mirror};

impl Mirror {
    /// Sets [`Catalog::host_has_other_services`] for the providers and modules of `hosts`.
    ///
    /// Fails if the catalogs cannot be listed, read or updated.
    pub async fn write_other_services(&self, hosts: &[Hostname]) -> Result<(), Diagnostic> {
        if hosts.is_empty() {
            return Ok(());
        }

        let mut ids = self.backend().catalog_ids().await?;
        ids.retain(|id| id.registry().is_some_and(|host| hosts.contains(host)));

        for id in ids {
            let Some(mut snapshot) = self.read_intact(&id).await? else { continue };
            if snapshot.catalog.host_has_other_services {
                continue;
            }

            let record = |catalog: &mut Catalog| {
                catalog.host_has_other_services = !catalog.is_empty();
                Ok(())
            };
            self.update(&mut snapshot, record).await?;
        }

        Ok(())
    }
}
