//! Catalogs that somebody has forged at the source of a transfer. A key is pinned only as the verified
//! signer of a stored package, and nothing unverified changes about a stored package.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use provender_test_support::fixtures::air_gap::{fill_with_modules, mirror_files};
use provender_test_support::fixtures::basic::{Fixture, with_compromised_registry};
use provender_test_support::fixtures::export_file::Transfer;
use provender_test_support::fixtures::module_mirror::registry_with_app_module;
use provender_test_support::fixtures::names::{LINUX, NET};
use provender_test_support::signing::Signer;
use provender_test_support::{Outcome, ProviderSpec, Signing, exit_code};
use serde_json::{Value, json};

type Forgery = fn(&mut Value);

/// `ours` and `same` have 1.0.0 of the publisher. `hostile` has 2.0.0, signed by another key.
fn with_three_mirrors() -> Fixture {
    let fixture = Fixture::with_providers([with_compromised_registry(false)]);
    for (mirror, version) in [("ours", "1.0.0"), ("same", "1.0.0"), ("hostile", "2.0.0")] {
        fill(&fixture, mirror, &[&format!("{NET}@{version}")]).expect_code(0);
    }
    fixture
}

fn fill(fixture: &Fixture, mirror: &str, more: &[&str]) -> Outcome {
    fixture.cx.run(["mirror", "--to", mirror, "--platform", LINUX].iter().chain(more))
}

fn catalog(fixture: &Fixture, mirror: &str) -> Value {
    let text = fixture.cx.read(&format!("{mirror}/catalogs/providers/{NET}.json"));
    serde_json::from_str(&text).unwrap()
}

/// The first release in a provider's catalog.
fn release(catalog: &mut Value) -> &mut Value {
    &mut catalog["entries"][0]["contents"]["provider"]
}

fn assert_other_key_is_refused(fixture: &Fixture) {
    fixture
        .run(["mirror", "copy", "--from", "hostile", "--to", "ours"])
        .expect_failure(exit_code::VERIFICATION, "this provider is known to use");
    fixture.run(["mirror", "verify", "ours"]).expect_code(0);
}

#[test]
fn entry_without_packages_pins_no_key() {
    let forgeries: [Forgery; 3] = [
        |catalog| release(catalog)["packages"] = json!({}),
        |catalog| {
            release(catalog)["packages"] = json!({});
            catalog["entries"][0]["origin"] = json!("published");
        },
        |catalog| catalog["entries"][0]["status"] = json!({ "kind": "denied" }),
    ];

    for transfer in Transfer::ALL {
        for (number, forge) in forgeries.into_iter().enumerate() {
            let fixture = with_three_mirrors();
            let pinned = catalog(&fixture, "ours")["keys"].clone();

            let outcome = transfer.run(&fixture, "hostile", "ours", forge).expect_code(0);

            let stored = catalog(&fixture, "ours");
            assert_eq!(stored["keys"], pinned, "{transfer:?} {number}: {outcome}");
            assert_eq!(stored["entries"][1]["contents"]["provider"]["checksums"], Value::Null);
        }
    }
}

#[test]
fn key_of_a_package_that_does_not_arrive_is_not_pinned() {
    let fixture = with_three_mirrors();
    let pinned = catalog(&fixture, "ours")["keys"].clone();
    fixture.cx.write(&format!("hostile/{NET}/terraform-provider-net_2.0.0_{LINUX}.zip"), "damaged");

    fixture
        .run(["mirror", "copy", "--from", "hostile", "--to", "ours", "--accept-new-keys"])
        .expect_failure(exit_code::VERIFICATION, "2.0.0");

    assert_eq!(catalog(&fixture, "ours")["keys"], pinned);
}

#[test]
fn package_of_a_deleted_version_is_not_stored() {
    let delete = |catalog: &mut Value| {
        release(catalog)["packages"] = json!({});
        catalog["reserved"] = json!([{ "state": "deleted", "entry": catalog["entries"][0] }]);
    };

    for transfer in Transfer::ALL {
        let fixture = with_three_mirrors();
        transfer.run(&fixture, "hostile", "ours", delete).expect_code(0);

        // The tools would find the archive in a filesystem mirror, even though no catalog lists it.
        let outcome = transfer.run(&fixture, "hostile", "ours", |catalog| {
            release(catalog)["checksums"] = Value::Null;
        });

        let names = fixture.names("ours");
        assert!(!names.iter().any(|name| name.contains("2.0.0_linux")), "{transfer:?}: {outcome}");
    }
}

#[test]
fn source_cannot_rename_a_pinned_key() {
    for transfer in Transfer::ALL {
        let fixture = with_three_mirrors();
        let before = mirror_files(&fixture, "ours");

        let rename = |catalog: &mut Value| {
            catalog["keys"][0]["fingerprint"] = json!(Signer::untrusted().fingerprint());
            catalog["keys"][0]["key_id"] = json!(Signer::untrusted().key_id());
        };
        transfer.run(&fixture, "same", "ours", rename).expect_code(0);

        assert_eq!(mirror_files(&fixture, "ours"), before, "{transfer:?}");
        assert_other_key_is_refused(&fixture);
    }
}

#[test]
fn source_cannot_change_a_stored_release() {
    let forgeries: [Forgery; 9] = [
        |release| {
            let document = STANDARD.decode(release["checksums"]["document"].as_str().unwrap());
            let longer = [document.unwrap(), format!("{:064}  x.zip\n", 0).into_bytes()].concat();
            release["checksums"]["document"] = json!(STANDARD.encode(longer));
            release["packages"] = json!({});
        },
        |release| release["checksums"]["signed_at"] = json!("2001-01-01T00:00:00Z"),
        |release| release["released"] = json!("2999-01-01T00:00:00Z"),
        |release| release["protocols"] = json!(["99.0"]),
        |release| release["packages"][LINUX]["size"] = json!(7),
        |release| release["packages"][LINUX]["h1"] = json!(format!("h1:{}=", "A".repeat(43))),
        |release| release["packages"][LINUX]["from_directory"] = json!(true),
        |release| release["packages"][LINUX]["verdict"] = json!({ "kind": "unauthenticated" }),
        |release| release["packages"][LINUX]["verdict"]["expired"] = json!(true),
    ];
    let fixture = with_three_mirrors();
    let before = mirror_files(&fixture, "ours");

    for transfer in Transfer::ALL {
        for (number, forge) in forgeries.into_iter().enumerate() {
            transfer
                .run(&fixture, "same", "ours", |catalog| forge(release(catalog)))
                .expect_code(0);

            assert_eq!(mirror_files(&fixture, "ours"), before, "{transfer:?} {number}");
        }
    }
}

#[test]
fn source_cannot_change_a_stored_module() {
    fn forge(value: &mut Value) {
        match value {
            Value::Object(fields) if fields.contains_key("sha256") => {
                fields["size"] = json!(7);
                // A bundle has no other fields, and a provider has no `archive`.
                if fields.len() > 2 && !fields.contains_key("h1") {
                    fields.insert("archive".to_owned(), json!("0".repeat(64)));
                }
            }
            Value::Object(fields) => fields.values_mut().for_each(forge),
            Value::Array(items) => items.iter_mut().for_each(forge),
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
        }
    }

    let fixture = registry_with_app_module();
    fill_with_modules(&fixture);
    fixture.run(["mirror", "copy", "--from", "near", "--to", "ours"]).expect_code(0);
    let before = mirror_files(&fixture, "ours");

    for transfer in Transfer::ALL {
        transfer.run(&fixture, "near", "ours", forge).expect_code(0);

        assert_eq!(mirror_files(&fixture, "ours"), before, "{transfer:?}");
    }
}

#[test]
fn second_key_of_a_key_file_is_pinned_beside_the_first_once_accepted() {
    let packets = [Signer::publisher(), Signer::untrusted()].map(|signer| {
        let body = signer.armor().lines().filter(|line| !line.starts_with(['-', '=']));
        STANDARD.decode(body.collect::<String>()).unwrap()
    });
    let body = STANDARD.encode(packets.concat());
    let lines: Vec<_> = body.as_bytes().chunks(64).map(String::from_utf8_lossy).collect();
    let armor = format!(
        "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n{}\n-----END PGP PUBLIC KEY BLOCK-----\n",
        lines.join("\n")
    );

    let net = ProviderSpec::new("acme/net").edit_download(move |document| {
        document["signing_keys"]["gpg_public_keys"] = json!([{ "ascii_armor": armor }]);
    });
    let net = net.version("1.0.0").version("2.0.0").signing(Signing::UntrustedKey);
    let fixture = Fixture::with_providers([net]);
    fill(&fixture, "ours", &[&format!("{NET}@1.0.0")]).expect_code(0);
    let pinned = catalog(&fixture, "ours")["keys"].clone();

    fill(&fixture, "ours", &[&format!("{NET}@2.0.0")]).expect_code(exit_code::VERIFICATION);
    assert_eq!(catalog(&fixture, "ours")["keys"], pinned);

    fill(&fixture, "ours", &[&format!("{NET}@2.0.0"), "--accept-new-keys"]).expect_code(0);

    let keys = catalog(&fixture, "ours")["keys"].as_array().unwrap().clone();
    assert!(keys.len() == 2 && keys.contains(&pinned[0]), "{keys:?}");
    fixture.run(["mirror", "verify", "ours"]).expect_code(0);
}
