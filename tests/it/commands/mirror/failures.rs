//! Failures of `mirror`. A package that fails verification gives exit code 10 and is not stored.

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{
    Fixture, mirror_digests, net_with_one_version, without_digests,
};
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::registry::paths;
use provender_test_support::{
    Dialect, Fault, Outcome, ProviderSpec, Signing, TestRegistry, When, exit_code, tree,
};

/// Runs `mirror` on a provider that must be refused, and expects an untouched disk.
fn assert_rejected(provider: ProviderSpec) -> Outcome {
    let fixture = Fixture::with_providers([provider]);
    let outcome = fixture.mirror([NET]);
    let files = fixture.names("mirror");
    assert!(files.iter().all(|name| name.ends_with('/')), "{files:?}\n{outcome}");
    outcome
}

#[test]
fn tampered_archive_is_refused() {
    assert_snapshot!(without_digests(&assert_rejected(net_with_one_version().tampered())), @"
    code: 10
    --- stdout
    --- stderr
    error: cannot mirror `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the archive has SHA-256 `[DIGEST]`, expected `[DIGEST]`

    hint: a proxy or artifact store may have changed the package; if the error persists, report it to the operator of the source
    ");
}

#[test]
fn digest_that_differs_from_the_sums_is_refused() {
    assert_snapshot!(without_digests(&assert_rejected(net_with_one_version().wrong_shasum())), @"
    code: 10
    --- stdout
    --- stderr
    error: cannot mirror `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the SHA256SUMS document lists `[DIGEST]`, but the registry reports `[DIGEST]`

    hint: the source contradicts itself; report this to its operator
    ");
}

#[test]
fn archive_missing_from_the_sums_is_refused() {
    assert_snapshot!(assert_rejected(net_with_one_version().edit_sums(|sums| sums.replace("linux", "plan9"))), @"
    code: 10
    --- stdout
    --- stderr
    error: cannot mirror `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the SHA256SUMS document does not list `terraform-provider-net_1.0.0_linux_amd64.zip`

    hint: the source contradicts itself; report this to its operator
    ");
}

#[test]
fn signature_by_another_key_is_refused() {
    assert_snapshot!(assert_rejected(net_with_one_version().signing(Signing::UntrustedKey)), @"
    code: 10
    --- stdout
    --- stderr
    error: cannot mirror `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the SHA256SUMS document of `registry.example.test/acme/net` 1.0.0 is not authentic
      caused by: the signature is by key `[UNTRUSTED_KEY]`, and the registry lists only `[KEY]`

    hint: if the publisher has a new key, ask them to add it to the registry, then try again
    ");
}

#[test]
fn signature_of_another_document_is_refused() {
    assert_snapshot!(assert_rejected(net_with_one_version().signing(Signing::OtherDocument)), @"
    code: 10
    --- stdout
    --- stderr
    error: cannot mirror `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the SHA256SUMS document of `registry.example.test/acme/net` 1.0.0 is not authentic
      caused by: the signature by key `[KEY]` does not match the document

    hint: do not use this release until its publisher has explained or fixed the problem
    ");
}

#[test]
fn armored_signature_is_refused() {
    assert_snapshot!(assert_rejected(net_with_one_version().signing(Signing::Armored)), @"
    code: 10
    --- stdout
    --- stderr
    error: cannot mirror `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the SHA256SUMS document of `registry.example.test/acme/net` 1.0.0 is not authentic
      caused by: the signature is armored text instead of a binary detached signature

    hint: do not use this release until its publisher has explained or fixed the problem
    ");
}

#[test]
fn malformed_signature_is_refused() {
    assert_snapshot!(assert_rejected(net_with_one_version().signing(Signing::Garbage)), @"
    code: 10
    --- stdout
    --- stderr
    error: cannot mirror `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the SHA256SUMS document of `registry.example.test/acme/net` 1.0.0 is not authentic
      caused by: the signature is not a binary detached OpenPGP signature

    hint: do not use this release until its publisher has explained or fixed the problem
    ");
}

#[test]
fn wrong_bytes_from_the_server_are_refused() {
    let fixture = Fixture::with_providers([net_with_one_version()]);
    let path = paths::archive("acme/net", "1.0.0", "linux_amd64");
    fixture.registry.fault(&path, Fault::WrongBytes);

    fixture.mirror([NET]).expect_failure(exit_code::VERIFICATION, "the archive has SHA-256");

    fixture.registry.clear_faults();
    fixture.mirror([NET]).expect_code(0);
}

#[test]
fn package_of_another_size_than_reported_is_refused() {
    let spec = net_with_one_version().edit_download(|document| {
        document["packages"]["linux_amd64"]["package_size"] = 17.into();
    });
    let builder = TestRegistry::builder().dialect(Dialect::OpenTofu).provider(spec);
    let fixture = Fixture::from_builder(builder);

    fixture
        .mirror([NET, "--tool", "tofu"])
        .expect_failure(exit_code::VERIFICATION, "bytes instead of 17");
    let files = fixture.names("mirror");
    assert!(files.iter().all(|name| name.ends_with('/')), "{files:?}");
}

#[test]
fn one_failed_package_stops_no_other_and_the_most_serious_code_wins() {
    let good = ProviderSpec::new("acme/good").version("1.0.0");
    let bad = ProviderSpec::new("acme/bad").version("1.0.0").tampered();
    let fixture = Fixture::with_providers([good, bad]);
    let [good, bad, absent] = ["good", "bad", "absent"].map(|ty| format!("{HOST}/acme/{ty}"));

    let outcome = fixture.mirror(["-j1", bad.as_str(), absent.as_str(), good.as_str()]);
    assert_snapshot!(without_digests(&outcome), @"
    code: 10
    --- stdout
    mirrored 1 provider package (1.3 KiB), 2 failures
    --- stderr
    + registry.example.test/acme/good 1.0.0
    error: cannot mirror `registry.example.test/acme/bad` 1.0.0 for `linux_amd64`
      caused by: the archive has SHA-256 `[DIGEST]`, expected `[DIGEST]`
    hint: a proxy or artifact store may have changed the package; if the error persists, report it to the operator of the source

    error: cannot find the versions of `registry.example.test/acme/absent`
      caused by: the registry of `registry.example.test` has no provider `registry.example.test/acme/absent` (404 from `https://localhost:[PORT]/v1/providers/acme/absent/versions`)
    hint: check the address; a private registry may hide `registry.example.test/acme/absent` from requests without a token
    ");

    let files = fixture.names("mirror");
    assert!(files.iter().any(|name| name.ends_with("good_1.0.0_linux_amd64.zip")), "{files:?}");
    assert!(!files.iter().any(|name| name.ends_with("bad_1.0.0_linux_amd64.zip")), "{files:?}");
}

#[test]
fn broken_connection_is_resumed() {
    let fixture = Fixture::with_providers([net_with_one_version().payload_size(200_000)]);
    let path = paths::archive("acme/net", "1.0.0", "linux_amd64");
    fixture.registry.fault_when(&path, When::First(1), Fault::Truncate { after: 100_000 });

    fixture.mirror([NET]).expect_code(0);
    let requests = fixture.registry.requests_for(&path);
    assert_eq!(requests.len(), 2);
    assert_eq!(requests[1].header("range"), Some("bytes=100000-"));
}

#[test]
fn persistent_server_error_fails_after_retries() {
    let fixture = Fixture::with_providers([net_with_one_version()]);
    let path = paths::archive("acme/net", "1.0.0", "linux_amd64");
    fixture.registry.fault(&path, Fault::status(503));

    assert_snapshot!(fixture.mirror([NET]), @"
    code: 13
    --- stdout
    --- stderr
    error: cannot mirror `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: cannot download the package
      caused by: `https://localhost:[PORT]/archives/acme/net/1.0.0/terraform-provider-net_1.0.0_linux_amd64.zip` responded with status 503 after 2 attempts

    hint: `localhost:[PORT]` has a problem; try again later
    ");

    let files = fixture.names("mirror");
    assert!(files.iter().all(|name| name.ends_with('/')), "{files:?}");
}

#[cfg(unix)]
#[test]
fn directory_that_cannot_be_written_is_reported() {
    let fixture = Fixture::with_providers([net_with_one_version()]);
    // Use a file instead of permissions, which would not stop the superuser.
    fixture.cx.write("mirror", "not a directory");
    assert_snapshot!(fixture.mirror([NET]), @"
    code: 1
    --- stdout
    --- stderr
    error: cannot read the directory `mirror`
      caused by: Not a directory (os error [ERRNO])

    hint: a file exists where a directory is needed; move the file, or choose another directory
    ");
}

#[test]
fn replaced_release_is_refused_until_the_user_accepts_it() {
    let earlier = Fixture::with_providers([net_with_one_version()]);
    earlier.mirror(["--platform", "darwin_arm64", NET]).expect_code(0);
    let fixture = Fixture::with_providers([net_with_one_version().payload_size(5_000)]);
    tree::copy(&earlier.cx.work_dir().join("mirror"), &fixture.cx.work_dir().join("mirror"));

    // The origin is asked only about a package that the mirror lacks.
    let archive = format!("terraform-provider-net_1.0.0_{LINUX}.zip");
    std::fs::remove_file(fixture.mirrored("net").join(archive)).unwrap();

    let before = mirror_digests(&fixture);
    let outcome = fixture.mirror([NET]).expect_code(exit_code::VERIFICATION);
    let message = "registry.example.test/acme/net 1.0.0 differs from what the mirror has";
    assert!(outcome.stderr.replace('`', "").contains(message), "{outcome}");
    assert_eq!(mirror_digests(&fixture), before);

    let outcome = fixture.mirror(["--replace", NET]).expect_code(0);
    let deleted = "1.0.0 for `darwin_arm64`, because the new checksums do not list that package";
    assert!(outcome.stderr.contains(deleted), "{outcome}");
    let archives = &fixture.mirror_json("1.0.0.json")["archives"];
    assert_eq!(archives[LINUX]["hashes"][1], fixture.registry.zh("acme/net", "1.0.0", LINUX));
    // The new SHA256SUMS does not list the old package for macOS.
    assert_eq!(archives.as_object().unwrap().len(), 1);
    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}
