//! The cases of `cli-config-include-exclude.json` that choose among several methods.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_packages::provider::{
    AcceptedLayouts, ChainedSource, FilesystemMirrorSource, SourceChain, SourceFilter, SourceTrust,
};
use provender_test_support::vectors::cases;
use serde_json::Value;

use super::installation::{InstallSpec, install_provider, trusting_client};
use super::support::{Report, check_eq, text_at, write_plugin};

#[test]
fn versions_are_the_union_and_the_first_method_serves() {
    let mut report = Report::new("cli-config-include-exclude.json, multi-source");
    for case in cases("cli-config-include-exclude.json") {
        if case["kind"] != "multi-source" {
            continue;
        }

        let name = text_at(&case, "name");
        if case["methods"].is_array() {
            report.case(name, chosen(&case));
        } else {
            report.skip(name, "is run with the whole program: `sources::methods`");
        }
    }

    report.finish();
}

fn mirror(root: &Path, versions: &Value) {
    for version in versions.as_array().expect("a list") {
        let version = version.as_str().expect("text");
        let (version, platform) = match version.split_once(' ') {
            Some((version, _)) => (version, "darwin_arm64"),
            None => (version, "linux_amd64"),
        };

        let dir = root.join(format!("example.com/acme/demo/{version}/{platform}"));
        fs::create_dir_all(&dir).expect("it can be made");
        write_plugin(&dir.join("terraform-provider-demo"));
    }
}

fn chosen(case: &Value) -> Result<(), String> {
    let temp_dir = tempfile::tempdir().expect("a temporary directory can be made");
    let base = fs::canonicalize(temp_dir.path()).expect("it is there");
    let methods = case["methods"].as_array().expect("a list");
    let dirs: Vec<PathBuf> =
        (0..methods.len()).map(|number| base.join(number.to_string())).collect();

    let links = dirs.iter().zip(methods).map(|(dir, method)| {
        mirror(dir, &method["versions"]);
        ChainedSource {
            name: dir.display().to_string(),
            filter: SourceFilter::All,
            source: Box::new(FilesystemMirrorSource::new(dir, AcceptedLayouts::Any)),
            trust: SourceTrust::Trusted,
        }
    });
    let chain = SourceChain::new(links.collect(), "x".to_owned());

    let provider = "example.com/acme/demo".parse().expect("an address");
    let spec = InstallSpec {
        provider: &provider,
        constraint: case["constraint"].as_str(),
        prior_lock: None,
    };
    let installed = install_provider(Arc::new(chain), &trusting_client(None), &spec);
    installed.check_outcome(true)?;

    let expect = &case["expect"];
    let (version, _) = installed.lock();
    check_eq(&version.as_str(), &text_at(expect, "version"))?;

    let from = usize::try_from(expect["from_method"].as_u64().expect("a number")).expect("small");
    let link = installed.link().expect("an unpacked package is linked to");
    check_eq(&link.starts_with(&dirs[from]), &true)
}
