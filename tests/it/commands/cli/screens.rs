//! What a terminal shows: commands that can be pasted, and the versions of modules from git.

use std::fs;

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::terminal;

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
