//! What `publish` requires of a provider's `dist`.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::exit_code;
use provender_test_support::fixtures::publish::{
    PUBLISHED_NET, expect_error, publisher_context, run_words, write_dist,
};
use provender_test_support::signing::Signer;

const PREFIX: &str = "dist/terraform-provider-net_1.0.0";

fn publish(version: &str) -> String {
    format!("publish {PUBLISHED_NET}@{version} --key key.asc --mirror m")
}

#[test]
fn unsigned_archives_get_the_commands_that_sign_them() {
    let cx = publisher_context();
    cx.write(&format!("{PREFIX}_linux_amd64.zip"), "");

    assert_snapshot!(run_words(&cx, &format!("publish {PUBLISHED_NET}@1.0.0 dist")), @"
    code: 10
    --- stdout
    --- stderr
    error: cannot publish `tf.example.test/acme/net` 1.0.0
      caused by: the tools refuse unsigned providers, and `terraform-provider-net_1.0.0_SHA256SUMS` is missing

    hint: if you have no key, create one with `gpg --quick-generate-key EMAIL rsa4096 sign never`
    hint: in `dist`, run `shasum -a 256 *.zip > terraform-provider-net_1.0.0_SHA256SUMS`
    hint: sign that with `gpg --detach-sign terraform-provider-net_1.0.0_SHA256SUMS`
    hint: export the public key with `gpg --armor --export KEY_ID > release.asc`, and pass `--key release.asc`
    ");
}

#[test]
fn release_that_clients_would_refuse_is_not_published() {
    let signer = Signer::publisher();
    let with_secret =
        format!("{}\n{}", signer.armor(), signer.armor().replace("PUBLIC", "PRIVATE"));

    for (name, content, expected) in [
        (format!("{PREFIX}_linux_amd64.zip"), Some(b"x".to_vec()), "but SHA256SUMS lists"),
        (format!("{PREFIX}_darwin_arm64.zip"), None, "all platforms at once"),
        (format!("{PREFIX}_linux_arm.zip"), Some(Vec::new()), "does not list"),
        (format!("{PREFIX}_SHA256SUMS.sig"), Some(signer.sign_armored(b"")), "armored text"),
        (format!("{PREFIX}_SHA256SUMS.sig"), Some(signer.sign(b"")), "does not match"),
        ("key.asc".to_owned(), Some(Signer::untrusted().armor().into()), "lacks key"),
        ("key.asc".to_owned(), Some(with_secret.into()), "private key"),
    ] {
        let cx = publisher_context();
        write_dist(&cx, "1.0.0", 10, signer);
        match content {
            Some(content) => drop(cx.write(&name, content)),
            None => fs::remove_file(cx.work_dir().join(name)).unwrap(),
        }

        expect_error(&cx, &publish("1.0.0"), exit_code::VERIFICATION, expected);
        assert!(!cx.work_dir().join("m").exists());
    }
}

#[test]
fn first_key_is_pinned() {
    let cx = publisher_context();
    write_dist(&cx, "1.0.0", 10, Signer::publisher());
    run_words(&cx, &publish("1.0.0")).expect_code(0);
    assert!(cx.read(&format!("m/{PUBLISHED_NET}/versions")).contains(r#""protocols":["6.0"]"#));

    write_dist(&cx, "2.0.0", 10, Signer::untrusted());
    expect_error(&cx, &publish("2.0.0"), exit_code::VERIFICATION, "--accept-new-keys");

    run_words(&cx, &format!("{} --accept-new-keys", publish("2.0.0"))).expect_code(0);
    run_words(&cx, "mirror verify --mirror m --require-signature").expect_code(0);
}
