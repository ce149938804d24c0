//! What a terminal shows: commands that can be pasted, and the versions of modules from git.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{Fixture, required_providers, run_line};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::terminal;
use regex::Regex;

fn screen_of_line(fixture: &Fixture, line: &str, width: u16) -> String {
    let arguments = ["--no-progress"].into_iter().chain(line.split(' '));
    terminal::screen(fixture.cx.command(arguments), width)
}

/// The lines as a shell reads them, with single spaces.
fn pasted(screen: &str) -> Vec<String> {
    let words = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
    screen.lines().map(words).collect()
}

#[test]
fn examples_in_the_help_can_be_pasted_from_80_columns() {
    let fixture = Fixture::standard();

    for line in ["--help", "install -h", "mirror export -h", "mirror verify --help", "publish -h"] {
        let [narrow, wide] = [80, 300].map(|width| {
            let mut lines = pasted(&screen_of_line(&fixture, line, width));
            lines.retain(|line| line.starts_with("provender "));
            lines
        });

        assert!(!wide.is_empty(), "{line}");
        assert_eq!(narrow, wide);
    }
}

#[test]
fn commands_of_serve_can_be_pasted_from_a_narrow_terminal() {
    let fixture = Fixture::standard();
    fixture.mirror(["registry.example.test/acme/net"]).expect_code(0);

    for width in [40, 80] {
        let command = fixture.cx.command(["serve", "mirror", "--listen", "127.0.0.1:0"]);
        let shown = terminal::screen_until(command, width, "needs no settings");

        let mut commands = pasted(&shown);
        commands.retain(|line| line.starts_with("curl ") || line.starts_with("git config "));
        let complete = commands.iter().filter(|line| line.contains(" ~/.terraform.d/provender."));
        assert_eq!(complete.count(), 6, "{shown}");
        assert!(pasted(&shown).iter().any(|line| line == "export TG_NO_CAS=true"), "{shown}");
    }
}

#[test]
fn git_modules_show_their_tag_or_commit_in_a_terminal() {
    let modules = ModuleFixture::new();
    let long = modules.repository("terraform-azurerm-operationalinsights-workspace");
    long.commit([("main.tf", "# long\n")], "v1.2.0");
    let net = modules.repository("net");
    let old = net.commit([("main.tf", "# one\n")], "first");
    modules.root(".", [("long", &long.source("?ref=v1.2.0")), ("net", &net.source("?ref=main"))]);

    let assert_shows = |line: &str, texts: &[&str]| {
        let shown = screen_of_line(&modules.base, line, 80);
        assert!(texts.iter().all(|text| shown.contains(text)), "{line}:\n{shown}");

        let fits = |row: &str| terminal::is_wrapped(row, 80);
        assert!(shown.lines().all(fits), "{line}:\n{shown}");
    };

    let branch = format!(" main@{}", &old[..7]);
    for line in ["install", "tree", "lock", "list", "tree", "cache info", "mirror --to mirror"] {
        assert_shows(line, &[" v1.2.0", &branch]);
    }
    assert_shows("mirror list --mirror mirror", &[" v1.2.0"]);
    assert_shows("mirror copy --from mirror --to copy --dry-run", &[" v1.2.0"]);

    fs::write(modules.installed(".", "net/main.tf"), "# changed\n").unwrap();
    assert_shows("verify", &[&branch]);

    let new = net.commit([("main.tf", "# two\n")], "second");
    assert_shows("lock --upgrade", &[&format!("{branch} -> main@{}", &new[..7])]);
    assert_shows("mirror verify --root . --mirror mirror", &[&format!(" main@{}", &new[..7])]);
}

/// A locked root module with a provider, and modules from a repository with a long name.
fn long_names() -> ModuleFixture {
    let modules = ModuleFixture::new();
    let files = [("database/main.tf", "# one\n"), ("network/main.tf", "# two\n")];
    let shared = modules.repository("terraform-modules-of-the-central-platform-team");
    shared.commit(files, "v1.0.0");
    shared.commit([("README.md", "new\n")], "v1.12.0");

    let [database, network] =
        ["database", "network"].map(|dir| shared.source(&format!("//{dir}?ref=v1.0.0")));
    modules.root(".", [("database_of_the_reporting_service", &database), ("network", &network)]);
    modules.base.cx.write("versions.tf", required_providers([("acme/net", "1.0.0")]));
    modules.base.cx.write("provender.hcl", "platforms = [\"linux_amd64\", \"darwin_arm64\"]\n");
    run_line(&modules.base, "lock").expect_code(0);
    modules
}

#[test]
fn tables_keep_their_columns_at_80_characters() {
    let modules = long_names();
    run_line(&modules.base, "mirror --to mirror").expect_code(0);

    // Sizes depend on the versions of git and of the compressor.
    let size = Regex::new(r"[\d.]+ (Ki)?B +|size +").unwrap();
    let port = Regex::new(r"localhost:\d+").unwrap();
    let mut screens = String::new();
    for line in ["list", "list -r", "outdated", "outdated -r", "mirror list mirror"] {
        let shown = screen_of_line(&modules.base, line, 80);
        assert!(shown.lines().all(|row| row.chars().count() <= 80), "{shown}");
        let shown = port.replace_all(&shown, "localhost:[PORT]");
        screens.extend(["$ ", line, "\n", &size.replace_all(&shown, "[SIZE]  ")]);
    }

    assert_snapshot!(screens, @"
    $ list
    address                         locked  installed  module
    registry.example.test/acme/net  1.0.0   -
    …-platform-team//database       v1.0.0  -          …ase_of_the_reporting_service
    …-platform-team//network        v1.0.0  -          network
    $ list -r
    address                                                    locked  installed  in
    registry.example.test/acme/net                             1.0.0   -          .
    …-modules-of-the-central-platform-team//database           v1.0.0  -          .
    …/terraform-modules-of-the-central-platform-team//network  v1.0.0  -          .

    1 root module; `-v` shows the directories
    $ outdated
    address                                   current  allowed  compatible  newest
    …-of-the-central-platform-team//database  v1.0.0   v1.0.0   v1.12.0     v1.12.0
    …-of-the-central-platform-team//network   v1.0.0   v1.0.0   v1.12.0     v1.12.0
    0 of 1 provider and 2 of 2 modules can be upgraded, 0 within the constraints
    $ outdated -r
    address                            current  allowed  compatible  newest   roots
    …-central-platform-team//database  v1.0.0   v1.0.0   v1.12.0     v1.12.0  1
    …-central-platform-team//network   v1.0.0   v1.0.0   v1.12.0     v1.12.0  1
    0 of 1 provider and 2 of 2 modules can be upgraded, 0 within the constraints
    $ mirror list mirror
    address  version          platforms    [SIZE]  verified as
    registry.example.test/acme/net
             1.0.0            2 platforms  [SIZE]  signed
    localhost:[PORT]/terraform-modules-of-the-central-platform-team
             v1.12.0, v1.0.0  -            [SIZE]  -
    ");
}

#[test]
fn verbose_tables_and_pipes_have_whole_addresses() {
    let modules = long_names();
    run_line(&modules.base, "mirror --to mirror").expect_code(0);

    for line in ["list", "outdated", "mirror list mirror"] {
        let verbose = screen_of_line(&modules.base, &format!("{line} -v"), 80);
        for shown in [verbose, run_line(&modules.base, line).stdout] {
            assert!(shown.contains("/terraform-modules-of-the-central-platform-team"), "{shown}");
            assert!(!shown.contains('…'), "{shown}");
            assert_eq!(shown.contains("requested by"), line.starts_with("mirror"), "{shown}");
        }
    }
}
