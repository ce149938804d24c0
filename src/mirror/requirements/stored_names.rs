//! The names in a mirror, against which patterns are matched without a registry.

use tokio::sync::OnceCell;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_packages::context::{MirrorAccess, MirrorLocation};

use crate::adopt::MirrorInventory;
use crate::catalog::ReservationState;
use crate::{CatalogId, Entry, EntryId, Mirror, MirrorContext};

/// The addresses and versions in a mirror, for expanding patterns. The mirror is listed on first
/// use, because not every user has permission to list it.
pub(crate) struct StoredNames<'a> {
    context: &'a MirrorContext<'a>,
    location: &'a MirrorLocation,
    listed: OnceCell<(Mirror, MirrorInventory)>,
}

impl<'a> StoredNames<'a> {
    pub(crate) fn new(context: &'a MirrorContext<'a>, location: &'a MirrorLocation) -> Self {
        Self { context, location, listed: OnceCell::new() }
    }

    /// Lists all catalog ids, including providers that another program has added.
    ///
    /// Fails if any part of the mirror cannot be listed.
    pub(super) async fn ids(&self) -> Result<Vec<CatalogId>, Diagnostic> {
        let (_, inventory) = self.listed().await?;
        Ok(inventory.ids())
    }

    /// The versions that the mirror knows of a provider or module, whatever their status.
    pub(super) async fn versions(&self, id: &CatalogId) -> Result<Vec<EntryId>, Diagnostic> {
        let (mirror, inventory) = self.listed().await?;
        let snapshot = mirror.read(id).await?;
        let scan = mirror.scan_fully(inventory, snapshot.clone()).await?;
        let catalog = scan.map_or(snapshot.catalog, |scan| scan.preview().into());

        let deleted = catalog.reserved_entries(ReservationState::Deleted);
        Ok(catalog.entries().chain(deleted).map(Entry::id).collect())
    }

    async fn listed(&self) -> Result<&(Mirror, MirrorInventory), Diagnostic> {
        self.listed.get_or_try_init(|| Box::pin(self.list())).await
    }

    async fn list(&self) -> Result<(Mirror, MirrorInventory), Diagnostic> {
        let Self { context, location, .. } = *self;
        if !location.has_file_access() {
            return Err(ErrorKind::Usage
                .error(format!("`{location}` is a URL, which cannot be listed"))
                .hint("use the directory or bucket that it serves, or name each package"));
        }

        let http = context.http_client()?;
        let mirror = context
            .mirrors()
            .open(location, MirrorAccess::Read, &context.shared.remote, &http)
            .await?;

        let mut inventory = mirror.inventory().await?;
        match inventory.unreadable.pop_first() {
            Some((_, error)) => Err(error),
            None => Ok((mirror, inventory)),
        }
    }
}
