//! What a configuration requires is understood alike, wherever and however it says so.

use super::fixture::{HOST, IDN_HOST, provider};
use super::root_pair::{RootPair, TWINS, USUAL};

#[test]
fn state_requires_providers() {
    let Some(twins) = RootPair::create() else {
        return;
    };
    let resource = r#"{"mode":"managed","type":"dns_a","name":"a","provider":"provider[\"registry.example.test/acme/dns\"]","instances":[]}"#;
    let state = format!(
        r#"{{"version":4,"terraform_version":"1.11.4","serial":1,"lineage":"l","outputs":{{}},"resources":[{resource}]}}"#
    );
    twins.require(&[("net", "~> 1.0")]);
    twins.write("terraform.tfstate", &state);
    let lock = twins.assert_same("with a state");
    assert!(lock.contains("acme/dns"), "{lock}");
}

#[test]
fn every_place_that_names_a_provider() {
    let Some(mut twins) = RootPair::create() else {
        return;
    };
    for name in [
        "hashicorp/random",
        "hashicorp/null",
        "hashicorp/local",
        "hashicorp/http",
        "hashicorp/time",
    ] {
        twins.registry.publish(&provider(name).version("1.0.0"));
    }
    let hosts = ["registry.terraform.io", HOST].map(|host| twins.registry.host_block(host));
    twins.fixture.context.config(&hosts.concat());
    let sources = [
        ("resource", "resource \"random_id\" \"x\" {\n}\n"),
        ("data source", "data \"http\" \"x\" {\n}\n"),
        ("provider block", "provider \"null\" {\n}\n"),
        ("provider block with version", "provider \"null\" {\n  version = \"~> 1.0\"\n}\n"),
        ("ephemeral resource", "ephemeral \"time_x\" \"y\" {\n}\n"),
        ("built-in provider", "resource \"terraform_data\" \"x\" {\n}\n"),
        (
            "legacy constraint",
            "terraform {\n  required_providers {\n    null = \"1.0.0\"\n  }\n}\n",
        ),
        (
            "removed block",
            "removed {\n  from = random_id.x\n  lifecycle {\n    destroy = false\n  }\n}\n",
        ),
        (
            "import block",
            "resource \"null_x\" \"y\" {\n}\nimport {\n  to = null_x.y\n  id = \"1\"\n}\n",
        ),
        (
            "check block",
            "check \"c\" {\n  data \"http\" \"x\" {\n  }\n  assert {\n    condition     = data.http.x.ok\n    error_message = \"no\"\n  }\n}\n",
        ),
    ];
    for (what, text) in sources {
        twins.write("main.tf", text);
        twins.assert_same(what);
    }
    twins.write("main.tf", "");
    twins.write("main.tf.json", r#"{"resource":{"local_file":{"x":{}}},"terraform":{"required_providers":{"n":{"source":"registry.example.test/acme/net"}}}}"#);
    twins.assert_same("JSON");
    twins.write("over_override.tf", "terraform {\n  required_providers {\n    n = {\n      source = \"registry.example.test/acme/dns\"\n    }\n  }\n}\n");
    twins.assert_same("override");
    twins.write("tests/a.tftest.hcl", "provider \"random\" {\n}\n\nrun \"one\" {\n  module {\n    source = \"./helper\"\n  }\n}\n");
    twins.write("helper/main.tf", "resource \"null_x\" \"y\" {\n}\n");
    twins.assert_same("test file");
}

#[test]
fn configurations_that_are_easily_misread() {
    let Some(twins) = RootPair::create() else {
        return;
    };
    let requires = |ty: &str| {
        format!(
            "terraform {{\n  required_providers {{\n    {ty} = {{\n      source = \"{HOST}/acme/{ty}\"\n      configuration_aliases = [{ty}, {ty}.a]\n    }}\n  }}\n}}\n"
        )
    };
    let planted = requires("dns");
    let real = requires("net");
    for (what, text) in [
        (
            "text in a heredoc",
            format!("locals {{\n  a = <<E\nE\"\n}}\n{planted}E # x\nE\n}}\n{real}"),
        ),
        (
            "heredocs in a call",
            format!("locals {{\n  a = join(<<E\n)\n}}\n{planted}E\n, [<<E\nE\n  ])\n}}\n{real}"),
        ),
        (
            "lines that end inside of expressions",
            format!(
                "locals {{\n  a = {{ for\n    k in [] :\n    k\n    => k }}\n  b = (!\n    true)\n}}\n{real}"
            ),
        ),
        ("a key that occurs twice", format!("locals {{\n  a = {{ b = 1, b = 2 }}\n}}\n{real}")),
    ] {
        twins.write("main.tf", &text);
        let lock = twins.assert_same(what);
        assert!(lock.contains("acme/net") && !lock.contains("acme/dns"), "{lock}");
    }
    twins.write(
        "tests/a.tftest.hcl",
        "run \"r\" {\n  module {\n    source = \"./examples/basic\"\n  }\n}\n",
    );
    twins.write("examples/basic/main.tf", "module \"this\" {\n  source = \"../../\"\n  providers = {\n    net = net\n    net.a = net\n  }\n}\nterraform {\n  required_providers {\n    net = {\n      source = \"registry.example.test/acme/net\"\n    }\n  }\n}\n");
    twins.assert_same("tests that call an example of the module");
    let manifests = TWINS.map(|dir| {
        let path = format!("{dir}/.terraform/modules/modules.json");
        twins.fixture.context.read(&path)
    });
    assert_eq!(manifests[0], manifests[1]);
}

#[test]
fn every_spelling_of_an_address() {
    let Some(mut twins) = RootPair::create() else {
        return;
    };
    let hosts = [HOST, IDN_HOST].map(|host| twins.registry.host_block(host));
    twins.fixture.context.config(&hosts.concat());
    let spellings = [
        "Registry.Example.TEST/Acme/NET",
        "registry.example.test:443/acme/net",
        "xn--bcher-kva.example/acme/net",
        "BÜCHER.example/acme/net",
        "registry.example.test:0443/acme/net",
        "registry.example.test./acme/net",
        "registry.example.test/acme/terraform-provider-net",
        "registry.example.test/acme/net/",
        "registry.example.test/ac_me/net",
    ];
    for spelling in spellings {
        for dir in TWINS {
            twins.fixture.root(dir, &[(spelling, "")]);
        }
        let theirs = twins.fixture.terraform(TWINS[0], USUAL[0]);
        let ours = twins.fixture.context.run([&["-C", TWINS[1]], USUAL[1]].concat());
        let report = format!("{spelling}\n{theirs}\n{ours}");
        assert_eq!(theirs.code == 0, ours.code == 0, "{report}");
        assert_eq!(twins.fixture.lock(TWINS[1]), twins.fixture.lock(TWINS[0]), "{report}");
    }
}

#[test]
fn version_that_the_registry_spells_otherwise() {
    let Some(twins) = RootPair::create() else {
        return;
    };
    twins.registry.publish(&provider("acme/net").version("3.0.0").listed_as("3"));
    twins.require(&[("net", "~> 3")]);
    let lock = twins.assert_same("listed as 3");
    assert!(lock.contains("\"3.0.0\""), "{lock}");
}
