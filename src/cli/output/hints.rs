//! Renders the commands that hints suggest. A command for root modules repeats the run's options
//! for the directory, the root modules and the mirror, so that it can be pasted on another machine.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::LazyLock;

use parking_lot::{RwLock, RwLockWriteGuard};
use url::Url;

use provender_foundation::diagnostic::{
    Hint, LockGoal, LockSuggestion, MirrorAddition, ShellWords, Suggestion, Suggestions,
    UpgradeTarget, shell,
};
use provender_packages::context::resolve_mirror;
use provender_settings::ProjectFiles;

use crate::output::hint_source::{HintSource, RunSource};

/// The arguments of this process.
static CURRENT: LazyLock<RwLock<RunArguments>> = LazyLock::new(RwLock::default);

/// The arguments of a run that the commands in its hints repeat, quoted for a shell.
#[derive(Debug, Default)]
pub(crate) struct RunArguments {
    /// The name of the running subcommand, e.g. `lock`.
    pub(crate) subcommand: &'static str,
    /// The arguments that only this subcommand takes, such as addresses, but not `--check`.
    pub(crate) own: Vec<ShellWords>,
    /// The options that every command for root modules takes, such as `--chdir DIR`.
    pub(crate) common: Vec<ShellWords>,
    /// The base of the relative paths in messages, if the run has changed to another directory.
    pub(crate) dir_before_chdir: Option<PathBuf>,
    /// These know the real place of a root module in a temporary worktree.
    pub(crate) project_files: ProjectFiles,
    pub(crate) source: RunSource,
    /// The names of the options whose values may be secrets. The user has to add them.
    pub(crate) secret_options: Vec<&'static str>,
    pub(crate) platforms: Vec<String>,
    /// The `platforms` of the project file.
    pub(crate) project_platforms: BTreeSet<String>,
    /// Whether `mirror` for the root modules of the run stores all that the run needs. It does not
    /// for packages that the command line names, for upgrades, or for the requirements of a module
    /// that `direct` keeps from `mirror`.
    pub(crate) is_mirrored_by_roots: bool,
    /// The options that select the root modules of the run.
    pub(crate) selection: Vec<ShellWords>,
    /// How many root modules `--recursive` and `--root` have selected; 0 without these options.
    pub(crate) root_count: usize,
    /// The root modules that the search has found without a backend or a lock file.
    pub(crate) assumed_roots: Vec<String>,
    /// The `-test-directory` of the run. Of our commands, only `lock` has that option.
    pub(crate) test_dir: Option<String>,
    /// `provender diff` for the directory of the run; `None` outside of a git repository.
    pub(crate) diff_command: Option<ShellWords>,
}

/// The note for a run that has locked another major version of a module.
pub(super) fn diff_note() -> Option<String> {
    let command = CURRENT.read().diff_command.clone()?;
    Some(format!("note: {command} shows what another major version breaks in your calls"))
}

/// The text of `hint`, with commands that have the arguments of this process.
pub(crate) fn hint_text(hint: &Hint) -> String {
    hint.render(|suggestions| CURRENT.read().commands(suggestions))
}

impl RunArguments {
    /// The arguments of this process, which apply to all further hints. A run completes them as it
    /// learns more. No hint can be printed while the guard lives.
    pub(crate) fn edit() -> RwLockWriteGuard<'static, Self> {
        CURRENT.write()
    }

    /// Makes further hints cover all root modules below the run's directory, as Terragrunt may.
    pub(crate) fn select_recursively() {
        let mut current = CURRENT.write();
        current.selection = vec![shell::literal("--recursive")];
        current.root_count = 1;
    }

    /// Whether the directory `name` may be something else than a root module.
    pub(super) fn is_assumed_root(name: &str) -> bool {
        CURRENT.read().assumed_roots.iter().any(|assumed| assumed == name)
    }

    fn commands(&self, suggestions: &Suggestions) -> String {
        let additions = suggestions.keys().filter_map(|suggestion| {
            let Suggestion::AddToMirror(addition) = suggestion else { return None };
            Some(addition)
        });
        let additions: Vec<_> = additions.collect();
        if !additions.is_empty() {
            return self.mirror_command(&additions);
        }

        let combined = combine_locks(suggestions);
        let commands = combined.iter().map(|(suggestion, roots)| self.command(suggestion, roots));
        commands.collect::<Vec<_>>().join(" and ")
    }

    fn command(&self, suggestion: &Suggestion, roots: &BTreeSet<String>) -> String {
        let (subcommand, arguments) = spell(suggestion);
        if matches!(suggestion, Suggestion::GenerateStacks(_)) {
            return self.terragrunt_command(arguments);
        }

        let program = shell::literal("provender").literal(subcommand);
        let takes_roots = matches!(
            subcommand,
            "install" | "lock" | "providers lock" | "tree" | "upgrade" | "verify"
        );

        // Of the suggestions for `mirror` that get here, only this one runs on root modules.
        if !takes_roots && *suggestion != Suggestion::MirrorAllPlatforms {
            return program.append(arguments).to_string();
        }

        let mut words = self.root_options(suggestion, roots);

        // A repair has to cover what this run has covered, such as the addresses that it names.
        // Another subcommand would not accept these arguments.
        if is_repair(suggestion) && subcommand == self.subcommand {
            words.extend(self.own.iter().filter(|word| !arguments.contains(word)).cloned());
        }
        words.extend(arguments);

        if *suggestion == Suggestion::MirrorAllPlatforms {
            let mirror = self.source.mirror.as_deref().filter(|mirror| is_printable_mirror(mirror));
            words.push(destination_option(mirror));
        }
        words.extend(self.platform_option(suggestion));
        if matches!(subcommand, "lock" | "providers lock") {
            words.extend(self.test_dir.iter().map(|dir| shell::option("--test-directory", dir)));
        }
        words.extend(self.common.iter().cloned());

        let source = self.source.for_suggestion(suggestion);
        let providers_only = shell::literal("--providers-only");
        if matches!(source, HintSource::ProviderMirror(_)) && !words.contains(&providers_only) {
            words.push(providers_only);
        }

        // An option whose value may be a secret stays out of the command, and is only named after
        // it (promise 5).
        let mut secret_options = self.secret_options.clone();
        match source {
            HintSource::Configured => {}
            HintSource::NoMirror => words.push(shell::literal("--no-mirror")),
            HintSource::Mirror(location) | HintSource::ProviderMirror(location) => {
                if is_printable_mirror(location) {
                    words.push(shell::option("--mirror", location));
                } else {
                    secret_options.insert(0, "--mirror");
                }
            }
        }

        let command = program.append(words).to_string();
        if secret_options.is_empty() {
            return command;
        }
        format!("{command} with your `{}`", secret_options.join("` and `"))
    }

    /// A call of Terragrunt. Only `exec` gives it the run's mirror, which may be all that is in reach.
    fn terragrunt_command(&self, arguments: Vec<ShellWords>) -> String {
        let exec = shell::literal("provender exec");
        let program = match &self.source.mirror {
            Some(mirror) if is_printable_mirror(mirror) => {
                exec.option("--mirror", mirror).literal("-- terragrunt")
            }
            _ if self.source.has_mirror => exec.literal("-- terragrunt"),
            _ => shell::literal("terragrunt"),
        };
        program.append(arguments).to_string()
    }

    /// The one command that adds all of `additions` to their mirror.
    ///
    /// It names the root modules if it can. Unlike the list of packages that this run has missed,
    /// they also cover other platforms, and whatever a missing module requires.
    fn mirror_command(&self, additions: &[&MirrorAddition]) -> String {
        let packages: Option<BTreeSet<_>> = additions
            .iter()
            .map(|addition| addition.package.as_deref().map(shell::value))
            .collect();

        let mut words = Vec::new();
        let mut platforms = BTreeSet::new();
        let mut mirror = additions[0].mirror.clone();
        match packages {
            Some(packages) if !self.is_mirrored_by_roots => {
                words.extend(packages);
                platforms
                    .extend(additions.iter().filter_map(|addition| addition.platform.as_ref()));
                if !platforms.is_empty() {
                    platforms.extend(&self.project_platforms);
                }
            }
            Some(_) | None => {
                words.extend(self.mirror_selection());
                words.extend(self.common.iter().cloned());
                platforms = self.mirror_platforms(additions);

                // After `--chdir`, a relative path would name a new mirror in that directory.
                if let Some(base) = &self.dir_before_chdir {
                    mirror = resolve_mirror(base, &mirror);
                }
            }
        }

        words.extend(platform_list(platforms));

        // The mirror still has the files of a pruned package, so it needs no origin to restore it.
        let offline = shell::literal("--offline");
        if additions[0].is_pruned && !words.contains(&offline) {
            words.push(offline);
        }

        words.push(destination_option(Some(&mirror)));
        shell::literal("provender mirror").append(words).to_string()
    }

    /// The options that select the root modules of the run for `mirror`, which has no default.
    fn mirror_selection(&self) -> Vec<ShellWords> {
        if self.root_count == 0 {
            vec![shell::option("--root", ".")]
        } else {
            self.selection.clone()
        }
    }

    /// The platforms that `mirror` has to be told for root modules. Without any, it takes those of
    /// the project file, or else those that the mirror has.
    fn mirror_platforms<'a>(&'a self, additions: &[&'a MirrorAddition]) -> BTreeSet<&'a String> {
        let missing = additions.iter().filter(|addition| addition.has_version);
        let missing = missing.filter_map(|addition| addition.platform.as_ref());

        let mut platforms: BTreeSet<_> = missing.chain(&self.platforms).collect();
        if platforms.iter().all(|platform| self.project_platforms.contains(*platform)) {
            return BTreeSet::new();
        }

        // The option replaces the platforms of the project file.
        platforms.extend(&self.project_platforms);
        platforms
    }

    /// The options that select root modules in a suggested command. These are the run's own
    /// options, unless the command would then change or show root modules outside `roots`. A shim has no
    /// such options, so its hints name the Terragrunt unit with `--root`.
    fn root_options(&self, suggestion: &Suggestion, roots: &BTreeSet<String>) -> Vec<ShellWords> {
        // The error does not know which root module locks the package, so the user has to choose.
        let upgrades = matches!(suggestion, Suggestion::Lock(lock) if !lock.upgrades.is_empty());
        if upgrades && roots.is_empty() && self.root_count > 1 {
            return vec![shell::option("--root", "DIR")];
        }

        // Without a selection, `mirror` would take the packages of the project file instead.
        if *suggestion == Suggestion::MirrorAllPlatforms && self.selection.is_empty() {
            return vec![shell::literal("--recursive")];
        }

        // The trees of other root modules would bury the conflict.
        let is_tree = matches!(suggestion, Suggestion::ShowDependents(_));
        let excludes_others =
            (changes_valid_locks(suggestion) || is_tree) && roots.len() != self.root_count;

        if !roots.is_empty() && (excludes_others || self.root_count == 0) {
            let real = |root: &String| {
                self.project_files.original_of(root.as_ref()).unwrap_or_else(|| root.into())
            };
            roots.iter().map(|root| shell::option("--root", real(root).display())).collect()
        } else {
            self.selection.clone()
        }
    }

    fn platform_option(&self, suggestion: &Suggestion) -> Option<ShellWords> {
        let mut platforms = BTreeSet::new();
        if let Suggestion::Lock(lock) = suggestion {
            platforms.extend(&lock.platforms);
        }
        if is_repair(suggestion) {
            platforms.extend(&self.platforms);
        }

        platform_list(platforms)
    }
}

/// Whether the suggested command fixes the differences that this run has found, and so must repeat
/// this run's options.
fn is_repair(suggestion: &Suggestion) -> bool {
    matches!(
        suggestion,
        Suggestion::Lock(LockSuggestion { goal: LockGoal::Repair, .. })
            | Suggestion::InstallMissing
            | Suggestion::ApplyUpgrades
            | Suggestion::AllowDowngrade
            | Suggestion::RepairInstalled
    )
}

/// The `--to` for `mirror`, with a placeholder if it is unknown or a web server. Nothing can be added
/// through a web server, and only its operator knows its storage.
fn destination_option(mirror: Option<&str>) -> ShellWords {
    let writable = mirror.filter(|mirror| parse_http_url(mirror).is_none());
    shell::option("--to", writable.unwrap_or("MIRROR"))
}

/// Whether a hint can show the mirror's `location` without revealing a secret.
fn is_printable_mirror(location: &str) -> bool {
    shell::is_printable(location)
        && parse_http_url(location).is_none_or(|url| shell::is_printable(url.as_str()))
}

/// The URL of the mirror at `location`, if it is on a web server.
pub(crate) fn parse_http_url(location: &str) -> Option<Url> {
    Url::parse(location).ok().filter(|url| matches!(url.scheme(), "http" | "https"))
}

/// Whether the command may change the selected versions of a root module that has not failed.
fn changes_valid_locks(suggestion: &Suggestion) -> bool {
    let Suggestion::Lock(lock) = suggestion else {
        return matches!(
            suggestion,
            Suggestion::Upgrade(_)
                | Suggestion::Downgrade(_)
                | Suggestion::ReinstallModules
                | Suggestion::LockFromMirror { .. }
        );
    };
    lock.prunes
        || !lock.upgrades.is_empty()
        || matches!(lock.goal, LockGoal::Newest | LockGoal::Only(_))
}

/// The subcommand, and the arguments that do not depend on the run.
fn spell(suggestion: &Suggestion) -> (&'static str, Vec<ShellWords>) {
    match suggestion {
        Suggestion::Lock(lock) => ("lock", lock_arguments(lock)),
        Suggestion::LockFromMirror { provider, platform, mirror_option } => {
            let platform = shell::option("-platform", platform);
            ("providers lock", vec![mirror_option.clone(), platform, shell::value(provider)])
        }
        Suggestion::Install | Suggestion::InstallMissing => ("install", vec![]),
        Suggestion::InstallModules => ("install", vec![shell::literal("--modules-only")]),
        Suggestion::ReinstallModules => {
            ("install", vec![shell::literal("--modules-only"), shell::literal("--upgrade")])
        }
        Suggestion::Upgrade(None) | Suggestion::ApplyUpgrades => ("upgrade", vec![]),
        Suggestion::Upgrade(Some(package)) => ("upgrade", vec![shell::value(package)]),
        Suggestion::Downgrade(release) => {
            ("upgrade", vec![shell::value(release), shell::literal("--allow-downgrade")])
        }
        Suggestion::UpgradeDenied { crosses_major, allows_downgrade } => {
            let mut words = vec![shell::literal("--denied")];
            words.extend(crosses_major.then(|| shell::literal("--major")));
            words.extend(allows_downgrade.then(|| shell::literal("--allow-downgrade")));
            ("upgrade", words)
        }
        Suggestion::AllowDowngrade => ("upgrade", vec![shell::literal("--allow-downgrade")]),
        Suggestion::VerifyPublished | Suggestion::VerifyWithoutMirror => {
            ("verify", vec![shell::literal("--registry")])
        }
        Suggestion::RepairInstalled => ("verify", vec![shell::literal("--fix")]),
        Suggestion::ShowTree => ("tree", vec![]),
        Suggestion::ShowDependents(package) => ("tree", vec![shell::option("--invert", package)]),
        Suggestion::ListVersions(package) => ("versions", vec![shell::value(package)]),
        Suggestion::Explain(provider) => ("explain", vec![shell::value(provider)]),
        Suggestion::LogIn(host) => ("login", vec![shell::value(host)]),
        Suggestion::StoreToken(host) => {
            ("login", vec![shell::value(host), shell::literal("--token-stdin")])
        }
        // `RunArguments::mirror_command` spells the arguments for all additions together.
        Suggestion::AddToMirror(_) => ("mirror", vec![]),
        Suggestion::MirrorAllPlatforms => ("mirror", vec![shell::option("--platform", "all")]),
        Suggestion::StoreRules { file, mirror } => {
            ("mirror", vec![shell::option("--config", file), shell::option("--to", mirror)])
        }
        Suggestion::ListMirror(mirror) => ("mirror list", vec![shell::option("--mirror", mirror)]),
        Suggestion::VerifyMirror { mirror, fix } => {
            let mut words = vec![shell::value(mirror)];
            words.extend(fix.then(|| shell::literal("--fix")));
            ("mirror verify", words)
        }
        Suggestion::RepairMirror(mirror) => {
            ("mirror verify", vec![shell::option("--mirror", mirror), shell::literal("--fix")])
        }
        Suggestion::GenerateStacks(dir) => {
            let mut words = vec![shell::literal("stack generate")];
            words.extend(dir.iter().map(|dir| shell::option("--working-dir", dir)));
            ("exec", words)
        }
    }
}

fn lock_arguments(lock: &LockSuggestion) -> Vec<ShellWords> {
    let mut words = Vec::new();
    if let LockGoal::Only(addresses) = &lock.goal {
        words.extend(addresses.iter().map(shell::value));
    }
    if lock.goal == LockGoal::Newest || !lock.upgrades.is_empty() {
        words.push(shell::literal("--upgrade"));
        words.extend(lock.upgrades.iter().map(|target| shell::value(&target.name)));
    }

    words.extend(lock.allows_downgrade.then(|| shell::literal("--allow-downgrade")));
    words.extend(lock.prunes.then(|| shell::literal("--prune")));
    words
}

/// `--platform` with all of `platforms`; `None` if there are none.
fn platform_list(platforms: BTreeSet<&String>) -> Option<ShellWords> {
    let platforms: Vec<&str> = platforms.into_iter().map(String::as_str).collect();
    (!platforms.is_empty()).then(|| shell::option("--platform", platforms.join(",")))
}

/// Combines the suggestions to lock into one, unless that would upgrade or prune a package in a
/// root module that does not need it.
fn combine_locks(suggestions: &Suggestions) -> Suggestions {
    let mut shared = LockSuggestion::default();
    let mut by_root = BTreeMap::<Option<&String>, LockSuggestion>::new();

    for (suggestion, roots) in suggestions {
        // Only suggestions to lock can be combined.
        let Suggestion::Lock(lock) = suggestion else { return suggestions.clone() };
        shared.goal.clone_from(&lock.goal);
        shared.allows_downgrade |= lock.allows_downgrade;
        shared.ignores_mirror |= lock.ignores_mirror;
        shared.platforms.extend(lock.platforms.iter().cloned());

        // A suggestion without root modules applies to the whole run, which has the key `None`.
        let whole_run = roots.is_empty().then_some(None);
        for root in roots.iter().map(Some).chain(whole_run) {
            let own = by_root.entry(root).or_default();
            own.prunes |= lock.prunes;
            own.upgrades.extend(lock.upgrades.iter().cloned());
        }
    }

    let sources = upgrades_by_source(&by_root.values().map(|own| &own.upgrades).collect());
    let mut combined = Suggestions::new();
    for (root, own) in by_root {
        let upgrades = sources.clone().unwrap_or(own.upgrades);
        let lock = LockSuggestion { upgrades, prunes: own.prunes, ..shared.clone() };
        combined.entry(Suggestion::Lock(lock)).or_default().extend(root.cloned());
    }
    combined
}

/// Names module calls by their sources, so that one command serves root modules whose calls have
/// different names, and names a package once. `None` if that gains nothing, or a call has no source.
fn upgrades_by_source(
    upgrades: &BTreeSet<&BTreeSet<UpgradeTarget>>,
) -> Option<BTreeSet<UpgradeTarget>> {
    let mut sources = BTreeSet::new();
    for target in upgrades.iter().copied().flatten() {
        sources.insert(UpgradeTarget { name: target.source.clone()?, source: None });
    }

    let is_as_short = upgrades.len() == 1 && upgrades.first()?.len() == sources.len();
    if is_as_short { None } else { Some(sources) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The text of `hint` in a recursive run over three root modules.
    fn text(hint: &Hint) -> String {
        let selection = vec![shell::literal("--recursive")];
        let run = RunArguments { selection, root_count: 3, ..RunArguments::default() };
        hint.render(|suggestions| run.commands(suggestions))
    }

    #[test]
    fn platforms_are_added_to_the_mirror_of_the_run() {
        for (mirror, expected) in [("../m", "--to ../m`"), ("https://m.example/", "--to MIRROR`")] {
            let mut run = RunArguments::default();
            run.source.mirror = Some(mirror.to_owned());

            let command = run.command(&Suggestion::MirrorAllPlatforms, &BTreeSet::new());
            assert!(command.ends_with(expected), "{command}");
        }
    }

    #[test]
    fn root_modules_are_named_only_if_the_command_would_change_others() {
        let prune =
            || Suggestion::Lock(LockSuggestion { prunes: true, ..LockSuggestion::repair() });

        for (suggestion, roots, expected) in [
            (Suggestion::lock(), "a", "lock --recursive"),
            (Suggestion::VerifyPublished, "a", "verify --recursive --registry"),
            (Suggestion::ReinstallModules, "a", "install --root a --modules-only --upgrade"),
            (prune(), "a b", "lock --root a --root b --prune"),
            (prune(), "a b c", "lock --recursive --prune"),
            (Suggestion::lock_newest(), "a", "lock --root a --upgrade"),
            (Suggestion::Upgrade(None), "-a it's", r#"upgrade --root='-a' --root "it's""#),
            (Suggestion::ListVersions("a/b".to_owned()), "a", "versions a/b"),
        ] {
            let hint = Hint::default().command(suggestion).for_roots(roots.split(' '));
            assert_eq!(text(&hint), format!("`provender {expected}`"));
        }
    }

    #[test]
    fn command_for_the_registries_drops_only_the_mirror() {
        let common = vec![shell::option("--chdir", "a")];
        let source = RunSource { mirror: Some("m".to_owned()), ..RunSource::default() };
        let run = RunArguments { common, source, ..RunArguments::default() };

        for (suggestion, expected) in [
            (Suggestion::VerifyPublished, "`provender verify --registry --chdir a --mirror m`"),
            (Suggestion::VerifyWithoutMirror, "`provender verify --registry --chdir a`"),
        ] {
            assert_eq!(run.command(&suggestion, &BTreeSet::new()), expected);
        }
    }

    #[test]
    fn merged_hint_upgrades_only_what_each_root_module_needs() {
        for (upgrades, source, expected) in [
            ([("a", "x"), ("a", "y")], None, "`provender lock --root a --upgrade x y`"),
            ([("a", "x"), ("b", "x")], Some("s"), "`provender lock --root a --root b --upgrade x`"),
            ([("a", "x"), ("b", "y")], Some("s"), "`provender lock --root a --root b --upgrade s`"),
            (
                [("a", "x"), ("b", "y")],
                None,
                "`provender lock --root a --upgrade x` and `provender lock --root b --upgrade y`",
            ),
        ] {
            let hints = upgrades.map(|(root, name)| {
                let lock = LockSuggestion::default().upgrade(name.into(), source.map(Into::into));
                Hint::default().command(lock).for_roots([root])
            });

            assert_eq!(Hint::merge(hints).iter().map(text).collect::<Vec<_>>(), [expected]);
        }
    }
}
