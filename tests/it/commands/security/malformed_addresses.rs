//! Promise 5: a secret in any place of any kind of address, valid or not, appears in no output and
//! no file.

use std::fs;

use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{Config, RngSeed, TestRunner};
use provender_test_support::module::call;
use provender_test_support::server::Transport;
use provender_test_support::{Outcome, TestContext, TestServer, tree};

/// A secret can be cut in two, so each half is searched for.
const HALVES: [&str; 2] = ["Zq81LmPa", "k3J9sLq0"];

/// `$` stands for the secret.
const ADDRESSES: [&str; 14] = [
    "https://ci:$@h.test/a/b",
    "https://$@h.test:8443/a/b.zip",
    "https://h.test/a.zip?token=$",
    "https://h.test/a.zip//m?archive=zip&token=$",
    "git::https://ci:$@h.test/a.git?ref=v1",
    "git::https://$@h.test/a.git",
    "git::ssh://ci:$@h.test/a.git",
    "git@h.test:a/b.git?sshkey=$",
    "github.com/a/b?ref=v1&token=$",
    "oci://ci:$@h.test/a/b",
    "tfr://ci:$@h.test/a/b/c?version=1.0.0",
    "s3::https://h.test/b/a.zip?aws_access_key_id=a&aws_access_key_secret=$",
    "ci:$@h.test/a/b/c",
    "$@h.test/a/b",
];

/// Where the user writes an address.
#[derive(Debug, Clone, Copy)]
enum Usage {
    Module,
    VersionedModule,
    UnitSource,
    Provider,
    NamedPackage,
    MirrorArgument,
    ProjectMirror,
    NetworkMirror,
    LoginHost,
}

const USAGES: [Usage; 9] = [
    Usage::Module,
    Usage::VersionedModule,
    Usage::UnitSource,
    Usage::Provider,
    Usage::NamedPackage,
    Usage::MirrorArgument,
    Usage::ProjectMirror,
    Usage::NetworkMirror,
    Usage::LoginHost,
];

impl Usage {
    /// Writes the files that have the address, and runs a command that uses it.
    fn run(self, cx: &mut TestContext, address: &str) -> Outcome {
        let mut arguments = vec!["lock"];
        match self {
            Self::Module => _ = cx.write("main.tf", call("m", address)),
            Self::VersionedModule => {
                let block =
                    format!("module \"m\" {{\nsource = \"{address}\"\nversion = \"1\"\n}}\n");
                cx.write("main.tf", block);
            }
            Self::UnitSource => {
                cx.write("terragrunt.hcl", format!("terraform {{\nsource = \"{address}\"\n}}\n"));
            }
            Self::Provider => {
                let entry = format!("p = {{ source = \"{address}\" }}");
                cx.write(
                    "main.tf",
                    format!("terraform {{\nrequired_providers {{\n{entry}\n}}\n}}\n"),
                );
            }
            Self::NamedPackage => arguments = vec!["mirror", address, "--to", "mirror"],
            Self::MirrorArgument => arguments = vec!["mirror", "list", address],
            Self::ProjectMirror => {
                cx.write("main.tf", call("m", "a/b/c"));
                cx.write("provender.hcl", format!("mirror = \"{address}\"\n"));
            }
            Self::NetworkMirror => {
                cx.write("main.tf", "resource \"null_resource\" \"a\" {}\n");
                let method = format!("network_mirror {{\nurl = \"{address}\"\n}}");
                cx.config(&format!("provider_installation {{\n{method}\n}}\n"));
                arguments = vec!["install"];
            }
            Self::LoginHost => arguments = vec!["logout", address],
        }

        cx.run(["-vv"].into_iter().chain(arguments))
    }
}

/// An address in which one separator may be missing, doubled or wrong, and whose password may have a
/// character that needs an escape.
fn addresses() -> impl Strategy<Value = String> {
    let typo = (any::<Index>(), select(vec!["", ":", "::", ";", "/", "//", " "]));
    let unescaped = select(vec!["/", "#", "?", "@", ":", " "]);
    let mistakes = prop_oneof![
        1 => Just((None, "")),
        5 => typo.prop_map(|typo| (Some(typo), "")),
        2 => unescaped.prop_map(|character| (None, character)),
    ];

    (select(ADDRESSES.to_vec()), mistakes).prop_map(|(form, (typo, unescaped))| {
        let mut address = form.to_owned();
        if let Some((index, replacement)) = typo {
            let separators: Vec<_> = form.match_indices([':', '/', '?', '&']).collect();
            let (at, _) = *index.get(&separators);
            address.replace_range(at..=at, replacement);
        }

        let is_password = form.contains("$@");
        address.replace('$', &HALVES.join(if is_password { unescaped } else { "" }))
    })
}

fn has_secret(text: &str) -> bool {
    HALVES.iter().any(|half| text.to_lowercase().contains(&half.to_lowercase()))
}

/// A context whose connections all end at `proxy`, whichever host a typo makes of an address.
fn context(proxy: &TestServer) -> TestContext {
    let mut cx = TestContext::new();
    for name in ["https_proxy", "http_proxy"] {
        cx.env(name, proxy.numeric_url());
    }
    for name in ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"] {
        cx.env(name, "test");
    }
    cx.env("GIT_SSH_COMMAND", "false");
    cx.env("PROVENDER_RETRY_DELAY", "1ms");
    cx.env("PROVENDER_TOOL", "tofu");
    cx
}

#[test]
fn secret_of_an_address_is_in_no_output_and_no_file() {
    let proxy = TestServer::builder().transport(Transport::Plain).start();
    let mut runner = TestRunner::new(Config {
        rng_seed: RngSeed::Fixed(0),
        max_shrink_iters: 0,
        failure_persistence: None,
        ..Config::default()
    });

    let result = runner.run(&(select(USAGES.to_vec()), addresses()), |(usage, address)| {
        let mut cx = context(&proxy);
        let outcome = usage.run(&mut cx, &address);
        prop_assert!(!has_secret(&outcome.to_string()), "{outcome}");

        for dir in [cx.work_dir(), cx.cache(), cx.home(), cx.path("tmp")] {
            for name in tree::names(&dir) {
                let is_input = ["main.tf", "terragrunt.hcl", "provender.hcl"].contains(&&*name);
                let content = fs::read(dir.join(&name)).unwrap_or_default();
                let text = format!("{name} {}", String::from_utf8_lossy(&content));
                prop_assert!(is_input || !has_secret(&text), "{name}");
            }
        }
        Ok(())
    });
    result.unwrap_or_else(|failure| panic!("{failure}"));
}

#[test]
fn password_that_is_a_word_is_masked_and_the_host_stays() {
    let proxy = TestServer::builder().transport(Transport::Plain).start();
    for address in ["git::https;ci:sesame@h.test/a.git", "sesame@h.test/acme/vpc.git"] {
        let outcome = Usage::Module.run(&mut context(&proxy), address);

        assert!(!outcome.stderr.contains("sesame"), "{outcome}");
        assert!(outcome.stderr.contains("***@h.test/"), "{outcome}");
    }
}

#[test]
fn name_in_a_valid_address_is_not_masked() {
    let proxy = TestServer::builder().transport(Transport::Plain).start();
    for (usage, address) in [
        (Usage::NamedPackage, "acme/route53resolver/aws@v1.0.0"),
        (Usage::UnitSource, "tfr:///acme/route53resolver/aws?version=1.0.0"),
    ] {
        let outcome = usage.run(&mut context(&proxy), address);

        assert!(outcome.stderr.contains("acme/route53resolver/aws"), "{outcome}");
        assert!(!outcome.stderr.contains("acme/***"), "{outcome}");
    }
}
