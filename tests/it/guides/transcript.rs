//! Runs the examples of a page, and compares their output with what the page shows.

use std::sync::LazyLock;

use provender_test_support::filter::Filters;
use provender_test_support::module::versioned_call;
use provender_test_support::repository::git_init;
use provender_test_support::terraform::RealTool;
use pulldown_cmark::{CodeBlockKind, Event, HeadingLevel, Parser, Tag, TagEnd};
use regex::Regex;

use super::machine::Machine;
use super::network::{Network, VPC_MODULE};
use super::page::{INTRODUCTION, read_text, text_until};

const GITIGNORE: &str = ".terraform/\n.terragrunt-cache/\n.terragrunt-stack/\n*_override.tf\n";

/// Makes `github.com/acme/vpc` a local repository. `v2` points to the newer of its two releases.
const CREATE_GIT_MODULE: &str = r#"
git init --quiet ~/vpc.git
for version in 2.4.0 2.5.0; do
  echo "output \"release\" { value = \"$version\" }" >~/vpc.git/main.tf
  git -C ~/vpc.git add main.tf
  git -C ~/vpc.git commit --quiet --message "$version"
  git -C ~/vpc.git tag "v$version"
done
git -C ~/vpc.git tag v2
git config --global "url.file://$HOME/.insteadOf" https://github.com/acme/
"#;

/// The line that stands for output that a page leaves out.
const ELLIPSIS: &str = "...";

/// What differs between runs: hashes, commits, key ids, sizes, durations, times, absolute paths and
/// the URLs of downloads.
static VARIABLE_TEXT: LazyLock<Regex> = LazyLock::new(|| {
    let patterns = [
        r"h1:\S+",
        r"\b[0-9a-f]{7,}\b",
        r"[0-9.]+ (B|KiB|MiB|s)\b",
        r"[0-9-]+ [0-9:]+ UTC",
        r"\b\d{4}-\d\d-\d\d\b",
        r"\b[0-9A-F]{16}\b",
        r"`/[^`]*`",
        r"`https?://[^`]*\.zip`",
    ];

    // Our build of `regex` has no Unicode word boundaries.
    Regex::new(&patterns.join("|").replace(r"\b", r"(?-u:\b)")).unwrap()
});

static COLUMN_GAP: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"(\S)  +").unwrap());

/// A fenced code block.
#[derive(Debug)]
struct Block {
    /// The heading above it; empty below the title of the page.
    section: String,
    language: String,
    text: String,
}

/// The code blocks of a page that the test has not taken yet.
pub(super) struct Transcript {
    blocks: Vec<Block>,
}

impl Transcript {
    pub(super) fn read(page: &str) -> Self {
        Self { blocks: parse_blocks(&read_text(page)) }
    }

    /// Runs the next `console` block of a section. Each command must print the lines below it, in
    /// that order, and must fail if and only if they include an error.
    #[track_caller]
    pub(super) fn compare(&mut self, machine: &Machine<'_>, section: &str) {
        let text = format!("\n{}", self.take(section, "console"));

        for example in text.split("\n$ ").skip(1) {
            let (command, shown) = example.split_once('\n').unwrap_or((example, ""));
            assert_prints(machine, command, shown);
        }
    }

    /// Like [`Self::compare`], for the next `text` block of a section, which lacks its command.
    #[track_caller]
    pub(super) fn compare_output(&mut self, machine: &Machine<'_>, section: &str, command: &str) {
        assert_prints(machine, command, &self.take(section, "text"));
    }

    /// Asserts that the test has taken every block that shows output.
    #[track_caller]
    pub(super) fn finish(mut self) {
        self.blocks.retain(|block| block.language == "console");
        assert!(self.blocks.is_empty(), "no test runs {:#?}", self.blocks);
    }

    #[track_caller]
    fn take(&mut self, section: &str, language: &str) -> String {
        let is_next = |block: &Block| block.section == section && block.language == language;
        let Some(index) = self.blocks.iter().position(is_next) else {
            panic!("no further `{language}` block in `{section}`")
        };
        self.blocks.remove(index).text
    }
}

/// Somebody who tries the examples of a page in a new repository.
pub(super) struct Reader<'a> {
    laptop: Machine<'a>,
    page: Transcript,
}

impl<'a> Reader<'a> {
    pub(super) fn new(network: &'a Network, tool: &RealTool, page: &str) -> Self {
        let laptop = Machine::new(network, tool);
        git_init(&laptop.context.work_dir());
        laptop.context.write(".gitignore", GITIGNORE);
        laptop.run(CREATE_GIT_MODULE);

        Self { laptop, page: Transcript::read(page) }
    }

    /// Runs a command that prepares the next example, and must succeed.
    #[track_caller]
    pub(super) fn run(&self, command: &str) {
        self.laptop.run(command);
    }

    pub(super) fn write(&self, path: &str, text: &str) {
        self.laptop.context.write(path, text);
    }

    /// Writes a `main.tf` into `dir` that requires only this provider.
    pub(super) fn require(&self, dir: &str, address: &str, constraint: &str) {
        let (_, name) = address.split_once('/').unwrap();
        let arguments = format!("      source  = \"{address}\"\n      version = \"{constraint}\"");
        let block = format!("  required_providers {{\n    {name} = {{\n{arguments}\n    }}\n  }}");

        self.write(&format!("{dir}/main.tf"), &format!("terraform {{\n{block}\n}}\n"));
    }

    /// Writes a `vpc.tf` that calls the registry's module.
    pub(super) fn call_vpc(&self, constraint: &str) {
        self.write("vpc.tf", &versioned_call("vpc", VPC_MODULE, constraint));
    }

    /// Saves the next HCL block of a section as a file.
    #[track_caller]
    pub(super) fn save(&mut self, section: &str, path: &str) {
        let text = self.page.take(section, "hcl");
        self.write(path, &text);
    }

    /// Runs the next `sh` block of a section, which must succeed.
    #[track_caller]
    pub(super) fn follow(&mut self, section: &str) {
        let script = self.page.take(section, "sh");
        self.run(&script);
    }

    /// See [`Transcript::compare`].
    #[track_caller]
    pub(super) fn compare(&mut self, section: &str) {
        self.page.compare(&self.laptop, section);
    }

    /// Leaves the next `console` block of a section to another test.
    #[track_caller]
    pub(super) fn skip(&mut self, section: &str) {
        self.page.take(section, "console");
    }

    /// See [`Transcript::finish`].
    #[track_caller]
    pub(super) fn finish(self) {
        self.page.finish();
    }
}

#[track_caller]
fn assert_prints(machine: &Machine<'_>, command: &str, shown: &str) {
    let outcome = machine.try_run(&format!("exec 2>&1\n{command}"));

    let mut printed = outcome.stdout.lines().map(mask);
    for line in shown.lines().filter(|line| !line.is_empty() && *line != ELLIPSIS) {
        let expected = mask(&adapt(machine, line));
        assert!(printed.any(|own| own == expected), "no `{line}` in\n{outcome}");
    }

    let shows_error = shown.lines().any(|line| line.starts_with("error: "));
    assert_eq!(outcome.code != 0, shows_error, "`{command}`\n{outcome}");
}

/// A shown line as `machine` would print it.
fn adapt(machine: &Machine<'_>, line: &str) -> String {
    let line = machine
        .adapt(line)
        .replace("/home/ana/.cache/provender", machine.context.cache().to_str().unwrap())
        .replace("/home/ana", machine.context.home().to_str().unwrap());
    Filters::default().apply(&line)
}

/// `line` without its [`VARIABLE_TEXT`], and without the widths of columns, which depend on it.
fn mask(line: &str) -> String {
    let masked = VARIABLE_TEXT.replace_all(line, "*");
    COLUMN_GAP.replace_all(&masked, "$1 ").into_owned()
}

fn parse_blocks(page: &str) -> Vec<Block> {
    let mut blocks = Vec::new();
    let mut section = INTRODUCTION.to_owned();
    let mut events = Parser::new(page);

    while let Some(event) = events.next() {
        if let Event::Start(Tag::Heading { level, .. }) = event {
            let heading = text_until(&mut events, TagEnd::Heading(level));
            if level != HeadingLevel::H1 {
                section = heading;
            }
        } else if let Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(language))) = event {
            let text = text_until(&mut events, TagEnd::CodeBlock);
            blocks.push(Block { section: section.clone(), language: language.to_string(), text });
        }
    }
    blocks
}
