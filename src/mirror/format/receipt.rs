//! What a mirror holds and what it hides, as `provender list --mirror DEST --json` prints it: the receipt
//! that one side of an air gap gives to the other.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use crate::address::{PackageId, ProviderAddr};
use crate::json::{JsonError, from_slice};
use crate::mirror::format::yanked::Yanked;
use crate::version::Version;

/// What a disk need not bring.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Receipt {
    pub providers: BTreeSet<PackageId>,
    /// The versions of providers that clients of the mirror do not see.
    pub yanked: BTreeMap<(ProviderAddr, Version), Yanked>,
    /// The address or place of each module, and its version if it comes from a registry. Hidden versions
    /// are among them.
    pub modules: BTreeSet<(String, Option<String>)>,
}

#[derive(Deserialize)]
struct Document {
    command: String,
    packages: Vec<Row>,
    #[serde(default)]
    mirrored: Vec<VersionRow>,
}

#[derive(Deserialize)]
struct Row {
    kind: String,
    address: String,
    version: Option<String>,
    platform: Option<String>,
    /// Only complete packages have one.
    size: Option<u64>,
}

#[derive(Deserialize)]
struct VersionRow {
    address: String,
    version: String,
    withheld: Option<Yanked>,
}

impl Receipt {
    /// Rows that cannot be read are left out, so that what they name is sent again.
    pub(crate) fn parse(document: &[u8]) -> Result<Self, JsonError> {
        let Document { command, packages, mirrored } = from_slice(document)?;
        if command != "list" {
            return Err(JsonError::invalid(
                "command",
                &format!("expected the output of `list`, not of `{command}`"),
            ));
        }
        let mut receipt = Self::default();
        for row in packages {
            if row.kind == "module" {
                receipt.modules.insert((row.address, row.version));
            } else {
                receipt.providers.extend(row.package());
            }
        }
        for VersionRow { address, version, withheld: yanked } in mirrored {
            let Some(reason) = yanked.filter(Yanked::is_hidden) else {
                continue;
            };
            match (ProviderAddr::parse_canonical(&address), version.parse()) {
                (Ok(addr), Ok(version)) => _ = receipt.yanked.insert((addr, version), reason),
                _ => _ = receipt.modules.insert((address, Some(version))),
            }
        }
        Ok(receipt)
    }
}

impl Row {
    fn package(&self) -> Option<PackageId> {
        self.size?;
        Some(PackageId {
            addr: ProviderAddr::parse_canonical(&self.address).ok()?,
            version: self.version.as_ref()?.parse().ok()?,
            platform: self.platform.as_ref()?.parse().ok()?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_of_a_list_are_read() {
        let receipt = Receipt::parse(
            br#"{"command":"list","packages":[
                {"kind":"provider","address":"example.com/acme/net","version":"1.0.0","platform":"linux_amd64","size":9},
                {"kind":"provider","address":"example.com/acme/net","version":"1.1.0","platform":"linux_amd64","size":null},
                {"kind":"provider","address":"example.com/acme/net","version":"x","platform":"linux_amd64","size":9},
                {"kind":"module","address":"example.com/acme/vpc/aws","version":"1.0.0"}],
                "mirrored":[
                {"address":"example.com/acme/net","version":"1.0.0","withheld":null},
                {"address":"example.com/acme/net","version":"1.2.0","withheld":{"kind":"denied","reason":"evil"}},
                {"address":"example.com/acme/net","version":"1.3.0","withheld":{"kind":"held-back","until":null}},
                {"address":"example.com/acme/vpc/aws","version":"1.1.0","withheld":{"kind":"denied","reason":null}}]}"#,
        );
        let receipt = receipt.unwrap();
        assert_eq!((receipt.providers.len(), receipt.modules.len()), (1, 2));
        let yanked: Vec<String> =
            receipt.yanked.keys().map(|(_, version)| version.to_string()).collect();
        assert_eq!(yanked, ["1.2.0"]);
        assert!(Receipt::parse(br#"{"command":"mirror","packages":[]}"#).is_err());
    }
}
