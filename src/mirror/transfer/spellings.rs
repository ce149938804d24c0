//! The module addresses of a transfer's destination that differ only in case. Registries ignore case,
//! so clients may get one for the other.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};

use crate::{Catalog, CatalogId, Mirror};

pub(crate) struct Spellings {
    /// The destination's module catalogs before the transfer, by their folded names.
    stored: BTreeMap<String, Vec<CatalogId>>,
    /// The first spelling under which the transfer has brought own releases.
    published: Mutex<BTreeMap<String, CatalogId>>,
}

impl Spellings {
    /// Fails if the catalogs of `mirror` cannot be listed.
    pub(crate) async fn list(mirror: &Mirror) -> Result<Self, Diagnostic> {
        let mut stored = BTreeMap::<_, Vec<_>>::new();
        for id in mirror.backend().catalog_ids().await? {
            if matches!(id, CatalogId::Module(_)) {
                stored.entry(id.folded_name()).or_default().push(id);
            }
        }

        Ok(Self { stored, published: Mutex::default() })
    }

    /// Reads the destination's catalogs for the other spellings of `incoming`.
    ///
    /// Fails with kind `Verification` if own releases would be ambiguous. `publish` refuses a second
    /// spelling, so no honest source has one.
    pub(super) async fn read_others(
        &self,
        mirror: &Mirror,
        incoming: &Catalog,
    ) -> Result<Vec<Arc<Catalog>>, Diagnostic> {
        let id = &incoming.id;
        let name = id.folded_name();
        let stored = self.stored.get(&name).map_or(&[][..], Vec::as_slice);

        let mut others = Vec::new();
        for other in stored.iter().filter(|other| *other != id) {
            others.extend(mirror.read_intact(other).await?.map(|snapshot| snapshot.catalog));
        }
        if stored.contains(id) || !id.may_have_own_releases() || !matches!(id, CatalogId::Module(_))
        {
            return Ok(others);
        }

        let mut first =
            others.iter().find(|other| other.has_own_releases()).map(|other| other.id.clone());
        if first.is_none() && incoming.has_own_releases() {
            first = Some(self.published.lock().entry(name).or_insert_with(|| id.clone()).clone());
        }

        match first {
            Some(first) if first != *id && !incoming.has_only_denials() => Err(ErrorKind::Verification
                .error(format!(
                    "cannot mirror `{}`, because it differs from the published `{}` only in case",
                    incoming.name(),
                    Catalog::new(first).name()
                ))
                .hint("ask the operator of the other mirror to remove one of them")),
            Some(_) | None => Ok(others),
        }
    }
}
