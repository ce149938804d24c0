//! `install` and `terraform init` find the same requirements, however a configuration states them.

use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{IDN_HOST, portable_provider};

use super::root_pair::{INSTALL, ROOT_DIRS, RootPair};

#[test]
fn state_requires_providers() {
    let Some(roots) = RootPair::create() else {
        return;
    };

    let resource = r#"{"mode":"managed","type":"dns_a","name":"a","provider":"provider[\"registry.example.test/acme/dns\"]","instances":[]}"#;
    let state = format!(
        r#"{{"version":4,"terraform_version":"1.11.4","serial":1,"lineage":"l","outputs":{{}},"resources":[{resource}]}}"#
    );
    roots.require(&[("net", "~> 1.0")]);
    roots.write("terraform.tfstate", &state);

    let lock = roots.assert_same("with a state");
    assert!(lock.contains("acme/dns"), "{lock}");
}

#[test]
fn providers_are_found_in_every_kind_of_block() {
    let Some(mut roots) = RootPair::create() else {
        return;
    };

    for name in [
        "hashicorp/random",
        "hashicorp/null",
        "hashicorp/local",
        "hashicorp/http",
        "hashicorp/time",
    ] {
        roots.registry.publish(&portable_provider(name).version("1.0.0"));
    }
    let hosts = ["registry.terraform.io", HOST].map(|host| roots.registry.host_block(host));
    roots.base.context.config(&hosts.concat());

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
        roots.write("main.tf", text);
        roots.assert_same(what);
    }

    roots.write("main.tf", "");
    roots.write("main.tf.json", r#"{"resource":{"local_file":{"x":{}}},"terraform":{"required_providers":{"n":{"source":"registry.example.test/acme/net"}}}}"#);
    roots.assert_same("JSON");

    roots.write("over_override.tf", "terraform {\n  required_providers {\n    n = {\n      source = \"registry.example.test/acme/dns\"\n    }\n  }\n}\n");
    roots.assert_same("override");

    roots.write("tests/a.tftest.hcl", "provider \"random\" {\n}\n\nrun \"one\" {\n  module {\n    source = \"./helper\"\n  }\n}\n");
    roots.write("helper/main.tf", "resource \"null_x\" \"y\" {\n}\n");
    roots.assert_same("test file");
}

#[test]
fn tricky_syntax_gives_the_same_lock_file() {
    let Some(roots) = RootPair::create() else {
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
        roots.write("main.tf", &text);
        let lock = roots.assert_same(what);
        assert!(lock.contains("acme/net") && !lock.contains("acme/dns"), "{lock}");
    }

    roots.write(
        "tests/a.tftest.hcl",
        "run \"r\" {\n  module {\n    source = \"./examples/basic\"\n  }\n}\n",
    );
    roots.write("examples/basic/main.tf", "module \"this\" {\n  source = \"../../\"\n  providers = {\n    net = net\n    net.a = net\n  }\n}\nterraform {\n  required_providers {\n    net = {\n      source = \"registry.example.test/acme/net\"\n    }\n  }\n}\n");
    roots.assert_same("tests that call an example of the module");

    let manifests = ROOT_DIRS.map(|dir| {
        let path = format!("{dir}/.terraform/modules/modules.json");
        roots.base.context.read(&path)
    });
    assert_eq!(manifests[0], manifests[1]);
}

#[test]
fn address_spellings_give_the_same_lock_file() {
    let Some(mut roots) = RootPair::create() else {
        return;
    };

    let hosts = [HOST, IDN_HOST].map(|host| roots.registry.host_block(host));
    roots.base.context.config(&hosts.concat());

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
        for dir in ROOT_DIRS {
            roots.base.root(dir, &[(spelling, "")]);
        }

        let theirs = roots.base.terraform(ROOT_DIRS[0], INSTALL[0]);
        let ours = roots.base.context.run([&["-C", ROOT_DIRS[1]], INSTALL[1]].concat());

        let report = format!("{spelling}\n{theirs}\n{ours}");
        assert_eq!(theirs.code == 0, ours.code == 0, "{report}");
        assert_eq!(roots.base.lock(ROOT_DIRS[1]), roots.base.lock(ROOT_DIRS[0]), "{report}");
    }
}

#[test]
fn abbreviated_version_is_locked_in_full() {
    let Some(roots) = RootPair::create() else {
        return;
    };

    roots.registry.publish(&portable_provider("acme/net").version("3.0.0").listed_as("3"));
    roots.require(&[("net", "~> 3")]);

    let lock = roots.assert_same("listed as 3");
    assert!(lock.contains("\"3.0.0\""), "{lock}");
}
