//! Reads a page, and hands out its recipes in order.

use std::path::PathBuf;
use std::{env, fs};

use pulldown_cmark::{CodeBlockKind, Event, HeadingLevel, Options, Parser, Tag, TagEnd};

use super::recipe::{Recipe, is_known};
use super::skipped::SKIPPED;

pub(super) const README: &str = "README.md";
pub(super) const FIRST_STEPS: &str = "docs/getting-started/first-steps.md";
pub(super) const ADOPT: &str = "docs/guides/adopt.md";
pub(super) const CI: &str = "docs/guides/ci.md";
pub(super) const AIR_GAP: &str = "docs/guides/air-gap.md";
pub(super) const LOGIN_GUIDE: &str = "docs/guides/login.md";
pub(super) const MIRROR_GUIDE: &str = "docs/guides/mirror.md";
pub(super) const MIRROR_UPKEEP: &str = "docs/guides/mirror-upkeep.md";
pub(super) const ARTIFACTORY_NEXUS: &str = "docs/guides/artifactory-nexus.md";
pub(super) const GITHUB_JOB: &str = "examples/ci/github-init.yml";
pub(super) const GITLAB_JOB: &str = "examples/ci/gitlab-init.yml";
pub(super) const OUTDATED_WORKFLOW: &str = "examples/ci/github-outdated.yml";
pub(super) const UPGRADE_WORKFLOW: &str = "examples/ci/github-upgrade.yml";

/// The name of the section between the title and the first heading.
pub(super) const INTRODUCTION: &str = "";

/// The text of a page. `PROVENDER_TEST_PAGES` names another checkout to read it from.
pub(super) fn read_text(name: &str) -> String {
    let dir = env::var_os("PROVENDER_TEST_PAGES").unwrap_or(env!("CARGO_MANIFEST_DIR").into());
    fs::read_to_string(PathBuf::from(dir).join(name)).unwrap()
}

/// A page, with the recipes that the test has not taken yet.
pub(super) struct Page {
    name: &'static str,
    recipes: Vec<Recipe>,
    hcl_blocks: Vec<String>,
}

impl Page {
    pub(super) fn read(name: &'static str) -> Self {
        Self::parse(name, &read_text(name))
    }

    /// Reads the first steps, with a module of a local registry in place of the public one.
    pub(super) fn read_first_steps(module: &str, constraint: &str) -> Self {
        let text = read_text(FIRST_STEPS).replace("cloudposse/label/null", module);
        Self::parse(FIRST_STEPS, &text.replace("~> 0.25", constraint))
    }

    /// Reads a workflow from `examples`, as a page with one recipe in its introduction.
    pub(super) fn read_workflow(name: &'static str) -> Self {
        Self::parse(name, &format!("```yaml\n{}```\n", read_text(name)))
    }

    /// Panics if a command is neither known nor skipped, or if a skipped command is gone.
    pub(super) fn parse(name: &'static str, text: &str) -> Self {
        let mut page = Self { name, recipes: Vec::new(), hcl_blocks: Vec::new() };
        page.add_recipes(text);
        page.remove_skipped();

        for command in page.commands() {
            assert!(is_known(command), "{name} has the unknown command `{command}`");
        }
        page
    }

    fn add_recipes(&mut self, text: &str) {
        let mut section = INTRODUCTION.to_owned();
        let mut events = Parser::new_ext(text, Options::ENABLE_TABLES);

        while let Some(event) = events.next() {
            if let Event::Start(Tag::Heading { level, .. }) = event {
                let heading = text_until(&mut events, TagEnd::Heading(level));
                if level != HeadingLevel::H1 {
                    section = heading;
                }
            } else if let Event::Start(Tag::CodeBlock(kind)) = &event {
                self.add_block(&section, kind, text_until(&mut events, TagEnd::CodeBlock));
            } else if let Event::Code(span) = &event {
                self.recipes.extend(Recipe::from_span(&section, span));
            }
        }
    }

    fn add_block(&mut self, section: &str, kind: &CodeBlockKind<'_>, text: String) {
        let CodeBlockKind::Fenced(language) = kind else { panic!("no language for\n{text}") };
        match &**language {
            "text" => {}
            "hcl" => self.hcl_blocks.push(text),
            language => self.recipes.push(Recipe::from_block(section, language, &text)),
        }
    }

    fn remove_skipped(&mut self) {
        for (name, line, reason) in SKIPPED.iter().filter(|(name, ..)| *name == self.name) {
            let is_skipped = |command: &String| command.lines().next() == Some(*line);
            let exists = self.commands().any(is_skipped);
            assert!(exists, "{name} no longer has the skipped command `{line}`");

            eprintln!("{name}: skipping `{line}`, which {reason}");
            for recipe in &mut self.recipes {
                recipe.commands.retain(|command| !is_skipped(command));
            }
        }

        self.recipes.retain(|recipe| !recipe.commands.is_empty());
    }

    /// The commands of all recipes that the test has not taken yet.
    pub(super) fn commands(&self) -> impl Iterator<Item = &String> {
        self.recipes.iter().flat_map(|recipe| &recipe.commands)
    }

    /// The only HCL file that the page shows.
    pub(super) fn file(&self) -> &str {
        assert_eq!(self.hcl_blocks.len(), 1, "the number of files in {}", self.name);
        &self.hcl_blocks[0]
    }

    /// The HCL blocks of a page that shows several.
    #[track_caller]
    pub(super) fn files<const N: usize>(&self) -> [String; N] {
        self.hcl_blocks.clone().try_into().expect("the number of HCL blocks has not changed")
    }

    /// The recipe that a section is about, to run it out of order: its first document, or else
    /// its first script.
    pub(super) fn main_recipe(&self, section: &str) -> Recipe {
        let recipes = self.recipes.iter().filter(|recipe| recipe.section == section);
        let found = recipes.rev().max_by_key(|recipe| recipe.format);
        found.unwrap_or_else(|| panic!("{} has no recipe in `{section}`", self.name)).clone()
    }

    /// Takes the recipes of the next section, which must have this heading.
    #[track_caller]
    pub(super) fn section(&mut self, heading: &str) -> Vec<Recipe> {
        let count = self.recipes.iter().take_while(|recipe| recipe.section == heading).count();
        assert!(count > 0, "expected `{heading}`, but next is {:?}", self.recipes.first());
        self.recipes.drain(..count).collect()
    }

    /// Drops the recipes before the section with this heading, which another test runs.
    pub(super) fn skip_to(&mut self, heading: &str) {
        let count = self.recipes.iter().take_while(|recipe| recipe.section != heading).count();
        self.recipes.drain(..count);
    }

    /// Like [`Self::section`], for a test that acts between the recipes.
    #[track_caller]
    pub(super) fn steps<const N: usize>(&mut self, heading: &str) -> [Recipe; N] {
        let recipes = self.section(heading);
        assert_eq!(recipes.len(), N, "the number of recipes has changed: {recipes:#?}");
        recipes.try_into().unwrap()
    }

    /// Asserts that the test has taken every recipe before this section. Another test runs the rest.
    #[track_caller]
    pub(super) fn finish_before(mut self, heading: &str) {
        self.section(heading);
    }

    /// Asserts that the test has taken every recipe.
    #[track_caller]
    pub(super) fn finish(self) {
        assert!(self.recipes.is_empty(), "no test runs {:#?} of {}", self.recipes, self.name);
    }
}

pub(super) fn text_until(events: &mut Parser<'_>, end: TagEnd) -> String {
    let mut text = String::new();
    for event in events.take_while(|event| *event != Event::End(end)) {
        if let Event::Text(part) | Event::Code(part) = event {
            text.push_str(&part);
        }
    }
    text
}
