//! The `provender` commands in hints.
//!
//! An error does not know the options of the run. They are set once for the process, and added when
//! a command is printed, so that it can be pasted on another machine.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::PathBuf;

use parking_lot::RwLock;

use crate::diagnostic::stack_command::generate_command;
use crate::secret::{is_deceptive, is_unmasked_in_quotes};

/// The length of the `--root` options that fit into the line of a hint.
const MAX_ROOT_OPTIONS_LEN: usize = 30;

static RUN: RwLock<Option<RunArguments>> = RwLock::new(None);

/// The arguments of a run that the commands in its hints need, quoted for a shell.
#[derive(Debug, Default)]
pub struct RunArguments {
    /// E.g. `lock`.
    pub subcommand: &'static str,
    /// What only this subcommand takes, such as addresses, but not `--check`.
    pub own: Vec<String>,
    /// What every command for root modules takes, such as `--chdir DIR`.
    pub common: Vec<String>,
    /// The directory of `--chdir`, or else empty. It is not quoted.
    pub dir: PathBuf,
    /// `--mirror` or `--no-mirror`.
    pub source: Option<String>,
    pub platforms: Vec<String>,
    /// The options that select the root modules of the run.
    pub selection: Vec<String>,
    pub is_recursive: bool,
    /// Whether the run has `--var`. Its values may be secrets, so they are not printed.
    pub has_variables: bool,
    /// Whether the run has a `--mirror` that may hold a secret, and so is not in `source`.
    pub has_secret_mirror: bool,
}

impl RunArguments {
    /// Applies them to all commands that are printed from now on.
    pub fn install(self) {
        *RUN.write() = Some(self);
    }
}

/// A `provender` command that a hint suggests.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct CommandLine {
    /// E.g. `lock`.
    subcommand: &'static str,
    /// One word each, without the options that select root modules.
    args: Vec<String>,
    /// Options that may apply to all root modules of the run.
    flags: BTreeSet<&'static str>,
    platforms: BTreeSet<String>,
    upgrades: BTreeSet<Upgrade>,
    /// See [`Self::prune`].
    prunes: bool,
    /// See [`Self::repair`].
    is_repair: bool,
    /// The root modules that the command is for; `None` for those of the run.
    roots: Option<HintTarget>,
}

/// An argument of `lock --upgrade`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Upgrade {
    name: String,
    /// The source of the call `name`, if it selects only the same package in any root module.
    source: Option<String>,
}

/// The root modules that a command is for.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum HintTarget {
    /// `--root DIR` for each.
    Named(Vec<String>),
    /// The same, for some results of the run. If they are many, a command that leaves everything
    /// alone that fits gets the run's `--recursive` instead.
    Found(Vec<String>),
}

impl CommandLine {
    /// A command without arguments.
    pub fn new(subcommand: &'static str) -> Self {
        Self { subcommand, ..Self::default() }
    }

    /// A command that makes the changes which the run has found. It gets the run's platforms, and
    /// all of its arguments if it has the same subcommand.
    pub fn repair(subcommand: &'static str) -> Self {
        Self { is_repair: true, ..Self::new(subcommand) }
    }

    /// Appends an option, or a value, which it quotes.
    #[must_use]
    pub fn arg(mut self, word: &(impl ToString + ?Sized)) -> Self {
        let word = word.to_string();
        let is_option = word.starts_with("--") && is_plain_word(&word);

        self.args.push(if is_option { word } else { shell_word(&word) });
        self
    }

    /// Adds an option that may apply to all root modules of the run.
    #[must_use]
    pub fn flag(mut self, flag: &'static str) -> Self {
        self.flags.insert(flag);
        self
    }

    /// Adds a value to `--platform`.
    #[must_use]
    pub fn platform(mut self, platform: &impl ToString) -> Self {
        self.platforms.insert(platform.to_string());
        self
    }

    /// Adds `--upgrade NAME`. `source` replaces the name of a call if root modules differ in it.
    #[must_use]
    pub fn upgrade(mut self, name: String, source: Option<String>) -> Self {
        self.upgrades.insert(Upgrade { name, source });
        self
    }

    /// Adds `--prune`, only for the root module of this hint. The states of others may still need
    /// their unused providers.
    #[must_use]
    pub fn prune(self) -> Self {
        Self { prunes: true, ..self }
    }

    /// Sets the root modules, unless it has some.
    pub(super) fn set_roots(&mut self, roots: &HintTarget) {
        self.roots.get_or_insert_with(|| roots.clone());
    }

    /// What the commands that [`Self::merge`] combines have in common.
    pub(super) fn shape(&self) -> Self {
        Self {
            flags: BTreeSet::new(),
            platforms: BTreeSet::new(),
            upgrades: BTreeSet::new(),
            prunes: false,
            ..self.clone()
        }
    }

    /// Combines `commands` of this shape, each with its root module. The result is one command,
    /// unless that would upgrade or prune something in a root module that does not need it.
    pub(super) fn merge(mut self, commands: &[(&Self, Option<&str>)]) -> Vec<Self> {
        let mut by_root = BTreeMap::<_, BTreeSet<Upgrade>>::new();
        let mut pruned = BTreeSet::new();
        for (command, root) in commands {
            pruned.extend(command.prunes.then_some(*root));
            self.flags.extend(&command.flags);
            self.platforms.extend(command.platforms.iter().cloned());
            by_root.entry(*root).or_default().extend(command.upgrades.iter().cloned());
        }

        let is_uniform = by_root.values().collect::<BTreeSet<_>>().len() == 1;
        let sources: Option<BTreeSet<_>> = if is_uniform {
            None
        } else {
            by_root.values().flatten().map(Upgrade::by_source).collect()
        };

        let mut by_changes = BTreeMap::<_, Vec<String>>::new();
        for (root, upgrades) in by_root {
            let upgrades = sources.clone().unwrap_or(upgrades);
            let changes = (upgrades, pruned.contains(&root));
            by_changes.entry(changes).or_default().extend(root.map(str::to_owned));
        }

        let merged = by_changes.into_iter().map(|((upgrades, prunes), dirs)| {
            let mut command = Self { upgrades, prunes, ..self.clone() };
            if !dirs.is_empty() {
                command.set_roots(&HintTarget::Found(dirs));
            }
            command
        });
        merged.collect()
    }

    /// With an address, `install` does not work on root modules.
    fn works_on_roots(&self) -> bool {
        let has_address = self.args.first().is_some_and(|word| !word.starts_with("--"));
        ["lock", "tree", "upgrade"].contains(&self.subcommand)
            || (self.subcommand == "install" && !has_address)
            || (self.subcommand == "verify"
                && (self.args == ["--registry"] || self.args == ["--fix"]))
    }

    /// Whether it also changes root modules whose lock files fit.
    fn changes_every_root(&self) -> bool {
        self.subcommand == "upgrade"
            || self.prunes
            || !self.upgrades.is_empty()
            || self.has_any(&["--upgrade", "--prune", "--platform"])
    }

    fn needs_source(&self) -> bool {
        !self.has_any(&["--registry", "--mirror", "--no-mirror"])
    }

    fn has_any(&self, options: &[&str]) -> bool {
        self.args.iter().any(|word| options.contains(&word.as_str()))
    }

    fn root_options(&self, run: &RunArguments) -> Vec<String> {
        let (dirs, may_widen) = match &self.roots {
            None if self.changes_every_root() && !self.is_repair && run.is_recursive => {
                return Vec::new();
            }
            None => return run.selection.clone(),
            Some(HintTarget::Named(dirs)) => (dirs, false),
            Some(HintTarget::Found(dirs)) => (dirs, run.is_recursive && !self.changes_every_root()),
        };

        let options: Vec<_> =
            dirs.iter().map(|dir| format!("--root {}", shell_word(dir))).collect();
        let is_long = options.len() > 1 && options.join(" ").len() > MAX_ROOT_OPTIONS_LEN;
        if may_widen && is_long { run.selection.clone() } else { options }
    }

    /// The arguments of a command that works on root modules.
    fn complete_args(&self, run: &RunArguments) -> Vec<String> {
        let mut words = self.root_options(run);
        words.extend_from_slice(&self.args);
        words.extend(self.flags.iter().map(ToString::to_string));

        words.extend((!self.upgrades.is_empty()).then(|| "--upgrade".to_owned()));
        words.extend(self.upgrades.iter().map(|upgrade| shell_word(&upgrade.name)));

        if self.is_repair && self.subcommand == run.subcommand {
            let own = run.own.iter().filter(|word| !self.flags.contains(word.as_str()));
            words.extend(own.cloned());
        }
        if self.prunes && !words.iter().any(|word| word == "--prune") {
            words.push("--prune".to_owned());
        }

        let mut platforms = self.platforms.clone();
        if self.is_repair {
            platforms.extend(run.platforms.iter().cloned());
        }
        if !platforms.is_empty() {
            words.push(format!("--platform {}", Vec::from_iter(platforms).join(",")));
        }

        words.extend_from_slice(&run.common);
        if self.needs_source() {
            words.extend(run.source.clone());
        }
        words
    }

    /// The command that generates the units whose lock files this one changes. The hints of `exec`
    /// are for the units that it has just run in.
    fn preparation(&self, run: &RunArguments) -> Option<String> {
        if !["lock", "upgrade"].contains(&self.subcommand) || run.subcommand == "exec" {
            return None;
        }

        match &self.roots {
            None => generate_command([run.dir.clone()]),
            Some(HintTarget::Named(dirs) | HintTarget::Found(dirs)) => {
                generate_command(dirs.iter().map(|dir| run.dir.join(dir)))
            }
        }
    }

    fn render(&self, run: &RunArguments) -> String {
        let mut words = vec![self.subcommand.to_owned()];
        words.extend(if self.works_on_roots() {
            self.complete_args(run)
        } else {
            self.args.clone()
        });

        let needs_variables = self.works_on_roots() && run.has_variables;
        let needs_mirror = self.works_on_roots() && self.needs_source() && run.has_secret_mirror;
        let suffix = match (needs_mirror, needs_variables) {
            (true, true) => " with your `--mirror` and `--var` options",
            (true, false) => " with your `--mirror`",
            (false, true) => " with your `--var` options",
            (false, false) => "",
        };
        let prefix = self.preparation(run).map(|command| command + " && ").unwrap_or_default();
        format!("`{prefix}provender {}`{suffix}", words.join(" "))
    }
}

impl Upgrade {
    fn by_source(&self) -> Option<Self> {
        Some(Self { name: self.source.clone()?, source: None })
    }
}

impl fmt::Display for CommandLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.render(RUN.read().as_ref().unwrap_or(&RunArguments::default())))
    }
}

/// `text` as one word for a shell, or `VALUE` unless it [is printable](is_printable_word). A path
/// that looks like an option gets `./`.
pub fn shell_word(text: &str) -> String {
    let text = if text.starts_with('-') { &format!("./{text}") } else { text };

    if !is_printable_word(text) {
        "VALUE".to_owned()
    } else if is_plain_word(text) {
        text.to_owned()
    } else {
        format!("'{}'", text.replace('\'', r"'\''"))
    }
}

/// Whether `text` reaches the screen unchanged as a word of a command. Masking and escaping could
/// change how a shell splits the command, and a backtick would end it early (promise 1).
pub fn is_printable_word(text: &str) -> bool {
    let is_escaped = text.contains(is_deceptive) || text.contains("##");
    !is_escaped && !text.contains('`') && is_unmasked_in_quotes(text)
}

fn is_plain_word(text: &str) -> bool {
    let punctuation = if cfg!(windows) { r"._/-:@+\~" } else { "._/-:@+" };
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || punctuation.contains(c))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_command_that_keeps_what_fits_is_widened_to_all_root_modules() {
        let dirs = Vec::from(["a", "b", "c", "d"].map(str::to_owned));
        let selection = vec!["--recursive".to_owned()];
        let run = RunArguments { selection, is_recursive: true, ..RunArguments::default() };
        let lock = || CommandLine::new("lock");

        for (mut command, roots, expected) in [
            (lock(), HintTarget::Found(dirs.clone()), true),
            (lock(), HintTarget::Found(dirs[1..].to_vec()), false),
            (lock(), HintTarget::Named(dirs.clone()), false),
            (lock().prune(), HintTarget::Found(dirs.clone()), false),
            (lock().arg("--upgrade"), HintTarget::Found(dirs.clone()), false),
            (lock().upgrade("a/b".to_owned(), None), HintTarget::Found(dirs.clone()), false),
            (CommandLine::new("upgrade"), HintTarget::Found(dirs), false),
        ] {
            command.set_roots(&roots);
            assert_eq!(command.render(&run).contains("--recursive"), expected, "{command:?}");
        }
    }
}
