//! Documents: lock files, SHA256SUMS, responses of registries and mirrors, catalogs, receipts.

use std::collections::BTreeSet;
use std::fmt::Debug;

use provender_configuration::lockfile::{ProviderLocks, parse_header_tool};
use provender_foundation::address::{Hostname, Tool};
use provender_foundation::json::JsonError;
use provender_foundation::version::Version;
use provender_mirror::transfer::Receipt;
use provender_mirror::{Catalog, MirrorPath, Overwrite, index};
use provender_protocols::registry::{
    AvailableVersions, MirrorIndex, PackageResponse, ServiceId, Services, VersionDocument,
};
use provender_protocols::signature::Shasums;
use provender_settings::ProjectFile;
use url::Url;

use super::errors::ok_or_render;

pub(super) mod seeds {
    //! Seeds from the vectors. The seeds for our own formats are written by hand.

    use super::super::corpus::{literal, vector_texts};
    use crate::archive::archive_digest;

    pub(in super::super) fn lock_file() -> Vec<Vec<u8>> {
        vector_texts(&["lockfile-load.json", "lockfile-save.json"])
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
        vector_texts(&["shasums.json"])
    }

    pub(in super::super) fn registry_responses() -> Vec<Vec<u8>> {
        vector_texts(&["registry-responses.json", "discovery.json"])
    }

    pub(in super::super) fn discovery_response() -> Vec<Vec<u8>> {
        vector_texts(&["discovery.json", "login-discovery.json"])
    }

    pub(in super::super) fn mirror_documents() -> Vec<Vec<u8>> {
        vector_texts(&["network-mirror.json"])
    }

    const DIGEST: &str = "71b8d997a1e5253c03a5ded749434bac74dce505c5e58da43d56efc29d2dd9eb";

    pub(in super::super) fn catalog() -> Vec<Vec<u8>> {
        let catalog = |id: &str, entries: &str| {
            let key = r#"{"fingerprint":"AB","key_id":"B","ascii_armor":"x"}"#;
            format!(r#"{{"format":1,"id":"{id}","keys":[{key}],"entries":[{entries}]}}"#)
        };

        let file = format!(r#""sha256":"{DIGEST}","size":7"#);
        let provider = format!(
            r#"{{"requested":"2026-12-01","required_by":["infra"],"contents":{{"provider":{{"version":"1.0.0-Beta+b","protocols":["5.0"],"checksums":{{"document":"YQ==","signature":"Yg==","key":"{DIGEST}"}},"packages":{{"linux_amd64":{{"filename":"a.zip",{file},"h1":"h1:a","verdict":{{"kind":"checksum"}}}}}}}}}}}}"#
        );
        let denied = r#"{"status":{"kind":"denied","reason":"x"},"contents":{"provider":{"version":"2.0.0"}}}"#;
        let module = format!(
            r#"{{"status":{{"kind":"pruned","at":"2026-12-01T00:00:00Z"}},"contents":{{"module":{{"version":"1.0.0"}}}}}},{{"contents":{{"module":{{"version":"v1.1","package":{{{file},"subdir":"a/b"}}}}}}}}"#
        );
        let repository = format!(
            r#"{{"contents":{{"repository":{{"source":"example.com/a","head":"refs/heads/a","refs":{{"refs/heads/a":"{DIGEST}"}},"bundles":[{{{file}}}]}}}}}}"#
        );
        let archive = format!(
            r#"{{"contents":{{"archive":{{"source":"https://example.com/a.zip","package":{{{file}}}}}}}}}"#
        );

        let seeds = literal(&[
            &catalog(
                "providers/xn--bcher-kva.example:8443/acme/net",
                &[&provider, denied].join(","),
            ),
            &catalog("modules/example.com/acme/vpc/aws", &module),
            &catalog(&format!("git/{}", archive_digest(b"example.com/a")), &repository),
            &catalog(&format!("archives/{DIGEST}"), &archive),
        ]);

        for seed in &seeds {
            super::Catalog::parse(seed).expect("a seed is valid");
        }
        seeds
    }

    pub(in super::super) fn receipt() -> Vec<Vec<u8>> {
        let seed = format!(
            r#"{{"format":1,"mirror":"/srv/mirror","created":"2026-12-01T00:00:00Z","packages":[{{"path":"modules/example.com/acme/vpc/aws/1.0.0/module.zip","sha256":"{DIGEST}"}}]}}"#
        );
        super::Receipt::parse(seed.as_bytes()).expect("the seed is valid");
        literal(&[&seed])
    }
}

/// The file name that seeds of SHA256SUMS list.
const PACKAGE: &str = "terraform-provider-net_1.0.0_linux_amd64.zip";

/// Parses a project file, and applies its rules to each package that it lists.
pub(super) fn project_file(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    let Some(file) = ok_or_render(ProjectFile::parse(&text, "provender.hcl")) else {
        return;
    };

    for tool in Tool::ALL {
        for (addr, requirement) in file.providers(tool) {
            assert_eq!(requirement.addr.get(tool), Some(addr));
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
        let Some(locks) = ok_or_render(ProviderLocks::parse(&text, tool)) else {
            continue;
        };

        let written = locks.render(tool);
        let again = ProviderLocks::parse(&written, tool).expect("what was written is a lock file");
        assert!(!again.is_outdated_by(&again), "{written}");
        assert_eq!(again.render(tool), written);
        assert_eq!(again.other_blocks, locks.other_blocks);
    }
}

pub(super) fn shasums(input: &[u8]) {
    let document = Shasums::parse(input);
    let digest = ok_or_render(document.file_digest(PACKAGE));
    let hashes = document.package_hashes();

    let listed = digest.map(provender_foundation::hash::PackageHash::zh);
    if let (Some(hashes), Some(listed)) = (hashes, listed) {
        assert!(hashes.contains(&listed));
    }
}

pub(super) fn registry_responses(input: &[u8]) {
    if let Ok(response) = AvailableVersions::parse(input) {
        assert!(response.versions.is_sorted_by(|a, b| a.version < b.version));
    }

    let _ = PackageResponse::parse(input);
}

pub(super) fn discovery_response(input: &[u8]) {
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

/// Every file of a catalog is in one of its directories.
pub(super) fn catalog(input: &[u8]) {
    let render = |catalog: &Catalog| String::from_utf8(catalog.render()).expect("JSON is UTF-8");
    let Some(catalog) = ok_or_render(Catalog::parse(input)) else { return };
    if catalog.check_understood().is_ok() {
        assert_round_trip(input, Catalog::parse, render);
    }

    let mut paths: Vec<_> = index::list_files(&catalog).into_iter().map(|file| file.path).collect();
    for entry in catalog.entries() {
        paths.extend(index::entry_files(&catalog, entry).into_iter().map(|file| file.path));
        paths.extend(
            entry.files(&catalog.id).into_iter().flat_map(|file| [file.other_path(), file.path]),
        );
        let _ = ok_or_render(catalog.clone().merge(entry.contents().clone(), Overwrite::Refuse));
    }

    for path in paths {
        let is_in = |dir: &MirrorPath| path.as_str().starts_with(&format!("{dir}/"));
        assert!(MirrorPath::new(path.as_str()).is_some(), "{path}");
        assert!(catalog.id.dirs().iter().any(is_in), "{path}");
    }
}

pub(super) fn receipt(input: &[u8]) {
    let _ = assert_round_trip(input, Receipt::parse, Receipt::render);
}

/// Asserts that a parsed document is unchanged after it is rendered and parsed again.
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
