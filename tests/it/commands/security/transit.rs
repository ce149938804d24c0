//! Promise 7: a mirror or an export that was changed in transit is refused.

mod exports;
mod mirrors;
mod mutations;

use std::fs;

use crate::commands::fixture::{Fixture, HOST, LINUX};
use crate::commands::git_fixture::{bare_repository, mirror};
use crate::commands::mirror::from::{archives, copy, mirrored};
use crate::commands::module_fixture::ModuleFixture;
use crate::support::{TestServer, tree};

#[test]
fn a_pack_that_somebody_changed_in_a_mirror_does_not_stay() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "# one\n")], "v1");
    fixture.root("a", [("x", &repository.source("?ref=v1"))]);
    mirror(&fixture, &[]).expect_code(0);
    let packs = bare_repository(&fixture).join("objects/pack");
    let names = tree::names(&packs);
    let pack = names.iter().find(|name| name.ends_with("pack")).unwrap();
    let pack = packs.join(pack);
    let sound = fs::read(&pack).unwrap();
    // The length and the hash at the end stay.
    let mut changed = sound.clone();
    changed[sound.len() / 2] ^= 1;
    let fix = ["verify", "--mirror", "mirror", "--fix"];
    let check = ["mirror", "--root", "a", "--to", "mirror", "--check"];
    for mend in [&fix[..], &check, &check[..5]] {
        fs::write(&pack, &changed).unwrap();
        let allowed = mend.iter().chain(&["--allow-host=localhost"]);
        fixture.fixture.cx.run(allowed).expect_code(0);
        assert_eq!(fs::read(&pack).unwrap(), sound, "{mend:?}");
    }
}

#[test]
fn changed_directory_passes_its_signatures_on_or_fails() {
    let fixture = mirrored();
    let net = format!("{HOST}/acme/net@1.1.0");
    fixture.mirror(["--platform", "darwin_arm64", &net]).expect_code(0);
    let passes_on = |fixture: &Fixture| {
        copy(fixture, "mirror", &[]).expect_code(0);
        fixture.run(["verify", "--mirror", "copy", "--require-signature"]).expect_code(0);
        fs::remove_dir_all(fixture.cx.work_dir().join("copy")).unwrap();
    };
    fixture.edit_record("1.1.0", LINUX, |record| record["release"]["shasums_url"] = "x".into());
    passes_on(&fixture);
    // The document of the other platform lists the package, too.
    fs::remove_file(fixture.record("1.1.0", LINUX)).unwrap();
    passes_on(&fixture);
    // Then only the package cache knows that the package was signed.
    fs::remove_file(fixture.record("1.1.0", "darwin_arm64")).unwrap();
    fixture.root([("acme/net", "1.1.0")]);
    fixture.install([]).expect_code(0);
    let outcome = copy(&fixture, "mirror", &[]).expect_code(10);
    assert!(outcome.stderr.contains("has no signature for this package"), "{outcome}");
}

#[test]
fn signature_that_a_network_mirror_does_not_pass_on_can_be_demanded() {
    let fixture = mirrored();
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    let outcome = copy(&fixture, &server.url("/"), &["--require-signature"]).expect_code(10);
    assert!(outcome.stderr.contains("--require-signature"), "{outcome}");
    assert_eq!(archives(&fixture, "copy"), [""; 0]);
}
