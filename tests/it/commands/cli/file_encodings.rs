//! Every kind of input file, as editors and shells save it, and the errors for typing mistakes.

use std::fs;

use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::names::{HOST, LOCK_FILE, MODULE_LOCK, NET};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::module::call;
use provender_test_support::{Outcome, TestContext, exit_code};

/// A way to save a text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Variant {
    ByteOrderMark,
    Crlf,
    NoLastLineEnd,
    /// With CRLF, as `>` writes it in Windows PowerShell.
    Utf16,
}

/// The variants that the tools read, too.
const UTF_8: [Variant; 3] = [Variant::ByteOrderMark, Variant::Crlf, Variant::NoLastLineEnd];

const ALL: [Variant; 4] =
    [Variant::ByteOrderMark, Variant::Crlf, Variant::NoLastLineEnd, Variant::Utf16];

impl Variant {
    fn encode(self, text: &str) -> Vec<u8> {
        let crlf = text.replace('\n', "\r\n");
        match self {
            Self::ByteOrderMark => format!("\u{feff}{text}").into(),
            Self::Crlf => crlf.into(),
            Self::NoLastLineEnd => text.trim_end().into(),
            Self::Utf16 => {
                format!("\u{feff}{crlf}").encode_utf16().flat_map(u16::to_le_bytes).collect()
            }
        }
    }

    /// Saves an existing file again.
    fn convert(self, fixture: &Fixture, name: &str) {
        fixture.cx.write(name, self.encode(&fixture.cx.read(name)));
    }
}

fn run(fixture: &Fixture, command: &str) -> Outcome {
    fixture.cx.run(command.split(' '))
}

#[test]
fn configuration_and_variables_are_read() {
    let main = "variable \"dir\" {}\nmodule \"m\" {\n  source = \"./${var.dir}\"\n}\n";
    let generate = "generate \"g\" {\n  path = \"g.tf\"\n  if_exists = \"overwrite\"\n  contents = file(\"net.txt\")\n}\n";
    let net = required_providers([("acme/net", "")]);
    let json = format!(
        "{{\"terraform\":\n{{\"required_providers\": {{\"net\": {{\"source\": \"{NET}\"}}}}}}}}\n"
    );
    let yaml = "module \"m\" {\n  source = yamldecode(file(\"a.yaml\")).source\n}\n";
    let test = "run \"a\" {\n  module {\n    source = \"./net\"\n  }\n}\n";

    let configurations: [&[(&str, &str)]; 8] = [
        &[("main.tf", &net)],
        &[("main.tofu", &net)],
        &[("main.tf.json", &json)],
        &[("main.tf", "locals {}\n"), ("a.tftest.hcl", test)],
        &[("main.tf", main), ("terraform.tfvars", "dir = \"net\"\n")],
        &[("main.tf", main), ("a.auto.tfvars.json", "{\n\"dir\": \"net\"}\n")],
        &[("main.tf", yaml), ("a.yaml", "source: ./net\n")],
        &[("terragrunt.hcl", generate), ("net.txt", &net)],
    ];

    for files in configurations {
        for variant in UTF_8 {
            let fixture = Fixture::standard();
            fixture.cx.write("net/main.tf", &net);
            for (name, text) in files {
                fixture.cx.write(name, variant.encode(text));
            }

            let outcome = run(&fixture, "lock --tool tofu");
            let is_locked = fixture.lock_file().is_some_and(|text| text.contains(NET));
            assert!(outcome.code == 0 && is_locked, "{variant:?} {files:?}: {outcome}");
        }
    }
}

#[test]
fn lock_files_pass_all_checks_and_are_not_rewritten() {
    for variant in ALL {
        let fixture = registry_with_remote_module();
        fixture.cx.write("main.tf", remote_module_call());
        run(&fixture, "lock").expect_code(0);

        variant.convert(&fixture, MODULE_LOCK);
        if variant != Variant::Utf16 {
            variant.convert(&fixture, LOCK_FILE);
        }
        let read = |name| fs::read(fixture.cx.work_dir().join(name)).unwrap();
        let saved = [LOCK_FILE, MODULE_LOCK].map(read);

        for command in ["lock --check", "install --locked", "verify", "install", "lock"] {
            run(&fixture, command).expect_code(0);
            assert_eq!([LOCK_FILE, MODULE_LOCK].map(read), saved, "{variant:?}: {command}");
        }
    }
}

#[test]
fn project_file_and_version_files_select_the_tool() {
    for (name, text) in [
        ("provender.hcl", "tool = \"tofu\"\n"),
        (".tool-versions", "opentofu 1.9.0\n"),
        ("mise.toml", "[tools.opentofu]\nversion = \"1\"\n"),
    ] {
        for variant in ALL {
            let fixture = Fixture::standard();
            fixture.root([("acme/net", "")]);
            fixture.cx.write(name, variant.encode(text));

            run(&fixture, "lock").expect_code(0);
            assert!(fixture.cx.read(LOCK_FILE).contains("tofu init"), "{variant:?} {name}");
        }
    }
}

#[test]
fn receipt_and_list_of_keys_are_read() {
    let fixture = Fixture::standard();
    fixture.mirror([NET]).expect_code(0);
    let other_key = format!("{NET} {}\n", "A".repeat(40));

    for variant in ALL {
        run(&fixture, "mirror receipt receipt.json --mirror mirror").expect_code(0);
        variant.convert(&fixture, "receipt.json");
        run(&fixture, "mirror export delta.tar --since receipt.json --mirror mirror")
            .expect_code(0);

        fixture.cx.write("keys.txt", variant.encode(&other_key));
        run(&fixture, "mirror verify mirror --keys keys.txt").expect_code(exit_code::VERIFICATION);
    }
}

#[cfg(unix)]
#[test]
fn every_line_of_a_token_file_is_read() {
    use provender_test_support::serve::MirrorServer;

    let fixture = Fixture::standard();
    fixture.mirror([NET]).expect_code(0);
    let tokens = ["a", "b"].map(|letter| letter.repeat(32));
    let text = format!("{} # first\n{}\n", tokens[0], tokens[1]);

    let files = ALL.map(|variant| variant.encode(&text));
    for file in files.into_iter().chain([text.replace('\n', "\r").into()]) {
        fixture.cx.write("tokens", &file);
        let command = fixture.cx.command(["serve", "mirror", "--token-file", "tokens"]);
        let server = MirrorServer::from_command(command);

        for token in &tokens {
            let header = format!("Authorization: Bearer {token}");
            let response = server.send(&format!("GET /{NET}/index.json"), &[&header]);
            assert_eq!(response.status(), 200, "{}", file.escape_ascii());
        }
    }
}

#[test]
fn token_on_standard_input_is_read() {
    for variant in ALL {
        let cx = TestContext::new();
        let file = cx.write("token.txt", variant.encode("my-token\n"));

        let mut login = cx.command(["login", HOST, "--token-stdin", "--offline"]);
        let output = login.stdin(fs::File::open(file).unwrap()).output().unwrap();

        assert!(output.status.success(), "{variant:?}: {output:?}");
        assert_eq!(cx.run(["auth", "token", HOST]).stdout.trim_end(), "my-token");
    }
}

#[test]
fn ignore_file_of_a_published_module_is_read() {
    let fixture = Fixture::standard();
    fixture.cx.write("module/main.tf", "");
    fixture.cx.write("module/notes.txt", "");

    for (patch, variant) in ALL.into_iter().enumerate() {
        fixture.cx.write("module/.terraformignore", variant.encode("notes.txt\n"));
        let address = format!("modules.example/acme/vpc/aws@1.0.{patch}");
        run(&fixture, &format!("publish {address} module --mirror mirror")).expect_code(0);
        run(&fixture, &format!("install {address} --mirror mirror --dir out{patch}"))
            .expect_code(0);

        let names = fixture.names(&format!("out{patch}")).join(" ");
        assert!(names.contains("main.tf") && !names.contains("notes.txt"), "{variant:?}: {names}");
    }
}

/// The tools refuse a byte order mark in these files.
#[test]
fn cli_configuration_and_state_are_read() {
    for variant in [Variant::Crlf, Variant::NoLastLineEnd] {
        let cx = TestContext::new();
        let credentials = format!("credentials \"{HOST}\" {{\n  token = \"my-token\"\n}}\n");
        cx.user_config(str::from_utf8(&variant.encode(&credentials)).unwrap());
        assert_eq!(cx.run(["auth", "token", HOST]).stdout.trim_end(), "my-token");

        let fixture = Fixture::standard();
        let resource = format!(r#"{{"provider": "provider[\"{NET}\"]"}}"#);
        let state = format!("{{\"version\": 4,\n\"resources\": [{resource}]}}\n");
        fixture.cx.write("main.tf", "");
        fixture.cx.write("terraform.tfstate", variant.encode(&state));
        fixture.install([]).expect_code(0);
        assert!(fixture.cx.read(LOCK_FILE).contains(NET), "{variant:?}");
    }
}

#[test]
fn json_may_be_in_a_code_page() {
    let fixture = Fixture::standard();
    fixture.root_in("net", [("acme/net", "")]);
    let module = b"{\"//\": \"Gr\xf6\xdfe\", \"module\": {\"m\": {\"source\": \"./net\"}}}";
    fixture.cx.write("main.tf.json", module);

    fixture.install([]).expect_code(0);
    assert!(fixture.cx.read(LOCK_FILE).contains(NET));
}

#[test]
fn unreadable_state_fails_only_the_installation_of_providers() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    fixture.cx.write("terraform.tfstate", b"\0GITCRYPT\0\x91\xf3");

    for command in ["install --modules-only", "providers mirror mirror", "lock", "lock --check"] {
        run(&fixture, command).expect_code(0);
    }
    for command in ["install", "install --providers-only"] {
        run(&fixture, command).expect_failure(exit_code::LOCAL, "the state file");
    }
}

#[test]
fn error_names_the_mistake_at_its_line() {
    let conflict = "locals {\n  a = [\n<<<<<<< HEAD\n1\n=======\n2\n>>>>>>> main\n  ]\n}\n";
    let constraint = |text| required_providers([("acme/net", text)]).into_bytes();
    let utf16 = Variant::Utf16.encode("# text\n");

    for (name, content, expected) in [
        (
            "a.tf",
            b"# \x96\n\nlocals { a = \"\x96\" }".to_vec(),
            "a.tf:3:15: this line is not UTF-8",
        ),
        ("a.tf", utf16.clone(), "a.tf:1:1: the file is UTF-16LE text; save it as UTF-8"),
        ("a.tf.json", utf16.clone(), "the file is UTF-16LE text"),
        (LOCK_FILE, utf16, "the file is UTF-16LE text"),
        ("a.tf", "\nlocals\u{a0}{}".into(), "a.tf:2:7: syntax error: the character U+00A0"),
        (
            "provender.hcl",
            "\n\u{200b}".into(),
            "line 2, column 1: syntax error: the character U+200B",
        ),
        (
            "a.tf",
            conflict.into(),
            "a.tf:3:1: syntax error: the file has an unresolved merge conflict",
        ),
        ("a.tf", constraint("== 1.2.0"), "use `=` instead"),
        ("a.tf", constraint("=> 1.0"), "use `>=` instead"),
        ("a.tf", constraint("~>\u{a0}1.0"), "`~>\\u{a0}1.0` is not a version constraint"),
        ("a.tf", call("m", " git::https://example.test/a").into(), "remove the space at its start"),
    ] {
        let fixture = Fixture::standard();
        fixture.cx.write("main.tf", "");
        fixture.cx.write(name, content);

        let outcome = fixture.install([]);
        assert!(outcome.code != 0 && outcome.stderr.contains(expected), "{expected}: {outcome}");
    }
}
