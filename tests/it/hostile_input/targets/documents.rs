//! Documents: lock files, SHA256SUMS, answers of registries and mirrors, records.

use std::collections::BTreeSet;
use std::fmt::Debug;

use provender::address::{Hostname, Tool};
use provender::json::JsonError;
use provender::lockfile::{Locks, parse_header_tool};
use provender::mirror::{CatalogEntryReader, ProviderCatalogEntry};
use provender::registry::{
    AvailableVersions, MirrorIndex, PackageResponse, ServiceId, Services, VersionDocument,
};
use provender::settings::ProjectFile;
use provender::signature::Shasums;
use provender::version::Version;
use url::Url;

use super::errors::ok_or_render;

pub(super) mod seeds {
    //! From the vectors, but for records, which are our own format.

    use super::super::corpus::{literal, texts_of};

    pub(in super::super) fn lock_file() -> Vec<Vec<u8>> {
        texts_of(&["lockfile-load.json", "lockfile-save.json"])
    }

    pub(in super::super) fn project_file() -> Vec<Vec<u8>> {
        literal(&[
            "tool = \"tofu\"\nplatforms = [\"linux_amd64\"]\nexclude = [\"a/**\"]\nmin_age = \"7d\"\n",
            "provider \"a/b\" {\n  versions = \">= 5.0\"\n  latest = 3\n  per = \"major\"\n}\n",
            "deny \"a/b@~> 1.0\" { reason = \"x\" }\nallow \"a/b@1.0.1\" {}\nnot_after = \"2026-12-01\"\n",
            "module \"a/*/c\" { min_age = 0 }\ndeny \"h.example/*/*/*\" {}\n",
        ])
    }

    pub(in super::super) fn shasums() -> Vec<Vec<u8>> {
        texts_of(&["shasums.json"])
    }

    pub(in super::super) fn registry_answers() -> Vec<Vec<u8>> {
        texts_of(&["registry-responses.json", "discovery.json"])
    }

    pub(in super::super) fn discovery_answer() -> Vec<Vec<u8>> {
        texts_of(&["discovery.json", "login-discovery.json"])
    }

    pub(in super::super) fn mirror_documents() -> Vec<Vec<u8>> {
        texts_of(&["network-mirror.json"])
    }

    pub(in super::super) fn records() -> Vec<Vec<u8>> {
        let digest = "71b8d997a1e5253c03a5ded749434bac74dce505c5e58da43d56efc29d2dd9eb";
        let package = |verdict: &str| {
            format!(
                r#"{{"download_url":"https://example.com/a.zip?s=***","filename":"a.zip","shasum":"{digest}","size":7,"verdict":{verdict}}}"#
            )
        };
        let signed = package(r#"{"kind":"signed","key_id":"0123456789ABCDEF","expired":true}"#);
        let unsigned = package(r#"{"kind":"checksum"}"#);
        literal(&[
            r#"{"format_version":"1.0"}"#,
            &format!(
                r#"{{"format_version":"1.7","origin":{{"host":"example.com","shasums_url":"https://example.com/SHA256SUMS","signature_url":"https://example.com/SHA256SUMS.sig"}},"packages":{{"linux_amd64":{signed},"linux_arm64":{unsigned}}},"protocols":["5.0","6.0"],"signing_keys":[{{"ascii_armor":"-----BEGIN PGP PUBLIC KEY BLOCK-----","x":1}}],"later":[null]}}"#
            ),
            &format!(
                r#"{{"format_version":"1.0","filename":"a.zip","sha256":"{digest}","size":7,"h1":"h1:a","verdict":{{"kind":"checksum"}},"protocols":["5.0"],"mirrored_at":1,"release":{{"shasums_url":"https://example.com/a","signature_url":"https://example.com/b","shasums":"YQ==","signature":"Yg==","signing_keys":[{{"ascii_armor":"x"}}],"trusted_keys":["A"]}}}}"#
            ),
        ])
    }
}

/// The file name that seeds of SHA256SUMS list.
const PACKAGE: &str = "terraform-provider-net_1.0.0_linux_amd64.zip";

/// What is read decides on any release.
pub(super) fn project_file(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    let Some(file) = ok_or_render(ProjectFile::parse(&text, "provender.hcl")) else {
        return;
    };
    for tool in Tool::ALL {
        for (addr, wish) in file.providers(tool) {
            assert_eq!(wish.addr.get(tool), Some(addr));
            let denied = file.rules.check_provider(addr, &Version::new(1, 0, 0));
            let _ = ok_or_render(denied.map_err(|denied| *denied));
        }
        for addr in file.modules(tool).keys() {
            let version = "1.0.0".parse().expect("it is a version");
            let _ = ok_or_render(file.rules.check_module(addr, &version).map_err(|denied| *denied));
        }
    }
}

pub(super) fn lock_file(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    let _ = parse_header_tool(&text);
    for tool in [Tool::Terraform, Tool::Tofu] {
        let Some(locks) = ok_or_render(Locks::parse(&text, tool)) else {
            continue;
        };
        let _ = locks.clone().migrate_terraform_locks();
        let written = locks.render(tool);
        let again = Locks::parse(&written, tool).expect("what was written is a lock file");
        assert!(!again.is_outdated_by(&again), "{written}");
        assert_eq!(again.render(tool), written);
        assert_eq!(again.other_blocks, locks.other_blocks);
    }
}

pub(super) fn shasums(input: &[u8]) {
    let document = Shasums::parse(input);
    let digest = ok_or_render(document.file_digest(PACKAGE));
    let hashes = document.package_hashes();
    let listed = digest.map(provender::hash::PackageHash::zh);
    if let (Some(hashes), Some(listed)) = (hashes, listed) {
        assert!(hashes.contains(&listed));
    }
}

pub(super) fn registry_answers(input: &[u8]) {
    if let Ok(answer) = AvailableVersions::parse(input) {
        assert!(answer.versions.is_sorted_by(|a, b| a.version < b.version));
    }
    let _ = PackageResponse::parse(input);
}

pub(super) fn discovery_answer(input: &[u8]) {
    let host: Hostname = "example.com".parse().expect("it is a host name");
    let base = "https://example.com/.well-known/terraform.json";
    let base = Url::parse(base).expect("it is a URL");
    let Ok(services) = Services::parse(host, base, input) else {
        return;
    };
    for id in ["providers.v1", "modules.v1", "login.v1"] {
        if let Some(url) = ok_or_render(services.url(ServiceId::new(id))) {
            assert!(matches!(url.scheme(), "http" | "https"));
            assert!(url.username().is_empty() && url.password().is_none());
        }
    }
}

pub(super) fn mirror_documents(input: &[u8]) {
    let versions = |document: &[u8]| MirrorIndex::parse(document).map(|index| index.versions);
    let render = |versions: &BTreeSet<Version>| {
        MirrorIndex { versions: versions.clone(), ..MirrorIndex::default() }.render()
    };
    let _ = assert_round_trip(input, versions, render);
    let _ = assert_round_trip(input, VersionDocument::parse, VersionDocument::render);
}

pub(super) fn records(input: &[u8]) {
    let read = |document: &[u8]| CatalogEntryReader::default().read(document);
    let _ = assert_round_trip(input, read, ProviderCatalogEntry::render);
}

/// What is read and written is read again as the same.
fn assert_round_trip<T: PartialEq + Debug>(
    input: &[u8],
    parse: impl Fn(&[u8]) -> Result<T, JsonError>,
    render: impl Fn(&T) -> String,
) -> Option<T> {
    let document = ok_or_render(parse(input))?;
    let again = parse(render(&document).as_bytes()).expect("what was written is a document");
    assert_eq!(again, document);
    Some(document)
}
