//! Which repository of an OCI mirror holds the packages of a catalog.

use provender_foundation::address::{OciNameError, OciRepository};
use provender_foundation::hash::Sha256Digest;
use provender_protocols::oci::OciMirrorLocation;

use crate::CatalogId;

/// The OCI repository for the packages of a catalog. If the address is not a valid repository name,
/// for example because of upper-case letters, its digest is used instead.
pub(super) fn package_repository(
    location: &OciMirrorLocation,
    id: &CatalogId,
) -> Result<OciRepository, OciNameError> {
    if !location.is_flat() {
        return nested_repository(location, id);
    }

    // No host name has an underscore, and only the host has dots, so these names are distinct.
    let named = match id {
        CatalogId::Provider(addr) => location.template().repository(addr).ok(),
        CatalogId::Module(addr) => {
            location.repository(&format!("modules_{}", addr.to_string().replace('/', "."))).ok()
        }
        CatalogId::Repository(_) | CatalogId::Archive(_) => None,
    };
    named.map_or_else(|| location.repository(&format!("other_{}", name_digest(id))), Ok)
}

/// Like [`package_repository`], as if the template were not flat. A mirror with a flat template may
/// have repositories under these names, too.
pub(super) fn nested_repository(
    location: &OciMirrorLocation,
    id: &CatalogId,
) -> Result<OciRepository, OciNameError> {
    let named = match id {
        CatalogId::Provider(addr) => location.template().repository(addr),
        CatalogId::Module(_) | CatalogId::Repository(_) | CatalogId::Archive(_) => {
            location.repository(&id.to_string())
        }
    };

    named.or_else(|_| location.repository(&format!("other/{}", name_digest(id))))
}

fn name_digest(id: &CatalogId) -> Sha256Digest {
    Sha256Digest::compute(id.to_string().as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_catalog_has_a_repository() {
        let template = "oci://r.example/m/${type}/${namespace}/${hostname}";
        let flat = "oci://r.example/m/${hostname}.${namespace}.${type}";
        for (url, id, expected) in [
            (flat, "providers/h.example/acme/net", "m/h.example.acme.net"),
            (flat, "modules/h.example/acme/vpc/aws", "m/modules_h.example.acme.vpc.aws"),
            (flat, "modules/h.example/Azure/vnet/azurerm", "m/other_"),
            ("oci://r.example/m/", "providers/h.example/acme/net", "m/h.example/acme/net"),
            ("oci://r.example", "providers/h.example/acme/net", "h.example/acme/net"),
            (template, "providers/h.example/acme/net", "m/net/acme/h.example"),
            (template, "modules/h.example/acme/vpc/aws", "m/modules/h.example/acme/vpc/aws"),
            ("oci://r.example/m", "modules/h.example/Azure/vnet/azurerm", "m/other/"),
            ("oci://r.example/m", "providers/h.example:8443/acme/net", "m/other/"),
        ] {
            let location: OciMirrorLocation = url.parse().unwrap();
            let repository = package_repository(&location, &id.parse().unwrap()).unwrap();

            assert!(repository.name().starts_with(expected), "{id}: {repository}");
        }
    }
}
